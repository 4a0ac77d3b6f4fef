// The main function of all benchmarks. Prints the compiler and the hardware, and repeats the
// measurements. `--tiny` selects small sizes, `--long` longer programs, and `--aged` an aged
// process.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "support/ageing.hpp"
#include "support/meter.hpp"
#include "support/whole.hpp"

namespace {

bool tiny = false;
bool long_programs = false;

const char* build() {
#ifdef __OPTIMIZE__
#ifdef NDEBUG
  return "optimised, without assertions";
#else
  return "optimised, with assertions";
#endif
#else
  return "not optimised: figures mean nothing";
#endif
}

const char* compiler() {
#ifdef __clang__
  return "clang " __clang_version__;
#else
  return "g++ " __VERSION__;
#endif
}

}  // namespace

namespace bench {

bool is_tiny() noexcept { return tiny; }
bool is_long() noexcept { return long_programs; }

}  // namespace bench

int main(int count, char** given) {
  // Arguments of the user come last, and take precedence.
  std::vector<std::string> arguments{given[0]};
  bool aged = false;
  for (int each = 1; each < count; ++each) {
    tiny = tiny || std::string(given[each]) == "--tiny";
    long_programs = long_programs || std::string(given[each]) == "--long";
    aged = aged || std::string(given[each]) == "--aged";
  }
  if (tiny) {
    arguments.emplace_back("--benchmark_min_time=0.0001");
  } else {
    arguments.emplace_back("--benchmark_repetitions=7");
    arguments.emplace_back("--benchmark_min_time=0.1");
    arguments.emplace_back("--benchmark_enable_random_interleaving=true");
    arguments.emplace_back("--benchmark_display_aggregates_only=true");
  }
  for (int each = 1; each < count; ++each) {
    if (const std::string word = given[each];
        word != "--tiny" && word != "--long" && word != "--aged") {
      arguments.emplace_back(given[each]);
    }
  }
  std::vector<char*> pointers;
  for (std::string& argument : arguments) {
    pointers.push_back(argument.data());
  }
  int size = static_cast<int>(pointers.size());
  benchmark::Initialize(&size, pointers.data());
  if (benchmark::ReportUnrecognizedArguments(size, pointers.data())) {
    return 2;
  }
  benchmark::AddCustomContext("casty", std::string(casty::version()));
  benchmark::AddCustomContext("compiler", compiler());
  benchmark::AddCustomContext("build", build());
  benchmark::AddCustomContext("time", "an operation, on one worker or as named; CPU: who waits");
  benchmark::AddCustomContext("allocations", "an operation: malloc, new, mmap, slabs of the pools");
  if (aged) {
    bench::age_memory();
  }
  benchmark::RunSpecifiedBenchmarks();
  benchmark::Shutdown();
  return 0;
}
