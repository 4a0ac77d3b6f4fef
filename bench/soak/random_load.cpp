// Shows whether throughput falls, or resident memory grows, under ten minutes of random load on two
// workers. Prints both for each minute. `bench/run` leaves this program out.
#include <chrono>
#include <cstdio>
#include <random>

#include "support/ageing.hpp"
#include "support/resident.hpp"
#include "support/whole.hpp"

namespace {

using steady = std::chrono::steady_clock;

void random_load(benchmark::State& state) {
  const std::chrono::milliseconds interval(bench::size(60'000, 1));
  casty::actor_system system({.name = "bench", .workers = 2, .log = casty::log_level::warning});
  std::minstd_rand random(1);
  std::uniform_int_distribution<std::int64_t> actors(1, bench::size(100'000, 100));
  for (int minute = 1; state.KeepRunning(); ++minute) {
    const auto begin = steady::now();
    const std::uint64_t handled = system.counts().handled;
    double resident_sum = 0;
    double rounds = 0;
    do {
      bench::run_random_round(system, actors(random), random);
      resident_sum += static_cast<double>(bench::resident());
      ++rounds;
    } while (steady::now() - begin < interval);
    const std::chrono::duration<double> elapsed = steady::now() - begin;
    const auto messages = static_cast<double>(system.counts().handled - handled);
    std::fprintf(stderr, "minute %2d: %5.2f million messages a second, %5.1f MB resident\n", minute,
                 messages / elapsed.count() / 1e6, resident_sum / rounds / 1e6);
  }
  bench::require(system.counts().dead == 0, "a message has not found its actor");
}
BENCHMARK(random_load)->Iterations(10)->Repetitions(1)->Unit(benchmark::kSecond);

}  // namespace
