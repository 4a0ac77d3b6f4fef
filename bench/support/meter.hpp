/// @file
/// Measures time and allocations, and reports them per operation.
#pragma once

#include <benchmark/benchmark.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "casty/actor.hpp"
#include "support/require.hpp"

namespace bench {

/// Number of allocations of the program so far: malloc and related functions, operator new, mmap,
/// and new slabs of the pools.
[[nodiscard]] std::uint64_t allocations() noexcept;

/// True if the benchmark runs as a test. Programs then use small sizes.
[[nodiscard]] bool is_tiny() noexcept;

inline constexpr casty::duration timeout_max = casty::duration::seconds(60);

/// One worker, for reproducible figures: with two, the result depends on the distance between the
/// cores.
[[nodiscard]] inline casty::system_options one_worker() {
  return {.name = "bench", .workers = 1, .log = casty::log_level::warning};
}

struct cost {
  std::int64_t nanoseconds = 0;
  std::uint64_t allocations = 0;
};

class meter {
 public:
  [[nodiscard]] cost read() const noexcept {
    const std::chrono::nanoseconds passed = std::chrono::steady_clock::now() - begin_;
    return {passed.count(), bench::allocations() - allocations_};
  }

 private:
  std::uint64_t allocations_ = bench::allocations();
  std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
};

/// A measurement that begins in one handler and ends in another. It does not include the messages
/// from and to the thread that has requested it.
class lap {
 public:
  void begin(casty::reply_to<cost> asked) {
    asked_.emplace(std::move(asked));
    meter_.emplace();
  }
  void end() {
    const cost spent = meter_->read();
    // After the reply, the next measurement may begin on another worker. So this object is cleared
    // first.
    const casty::reply_to<cost> asked = std::move(*asked_);
    asked_.reset();
    asked.tell(spent);
  }

 private:
  std::optional<meter> meter_;
  std::optional<casty::reply_to<cost>> asked_;
};

/// Calls `run(count)` repeatedly, which must perform `count` operations and return their cost. An
/// operation corresponds to an iteration of the benchmark library.
///
/// @param step  `count` is a multiple of this number.
/// @param most  Maximum of `count`, unless it is less than `step`.
template <class Run>
void measure(benchmark::State& state, std::int64_t step, std::int64_t most, Run run) {
  const std::int64_t wanted = std::min<std::int64_t>(state.max_iterations, most);
  const std::int64_t count = std::max<std::int64_t>(1, wanted / step) * step;
  (void)run(count);  // lets the pools grow to the required size
  std::uint64_t allocated = 0;
  while (state.KeepRunningBatch(count)) {
    const cost spent = run(count);
    allocated += spent.allocations;
    state.SetIterationTime(static_cast<double>(spent.nanoseconds) * 1e-9);
  }
  state.counters["allocations"] =
      static_cast<double>(allocated) / static_cast<double>(state.iterations());
}

/// Reports nanoseconds, and the minimum of all repetitions, because it is least affected by other
/// load.
inline void nanoseconds(benchmark::internal::Benchmark* bench) {
  bench->UseManualTime()->Unit(benchmark::kNanosecond);
  bench->ComputeStatistics("min", [](const std::vector<double>& results) {
    return *std::min_element(results.begin(), results.end());
  });
}

}  // namespace bench
