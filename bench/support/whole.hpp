/// @file
/// Measures whole programs of actors, with one worker and with two.
#pragma once

#include <vector>

#include "support/meter.hpp"

namespace bench {

/// Selects the size of a program: `measured` for figures, `tiny` for tests.
[[nodiscard]] inline std::int64_t size(std::int64_t measured, std::int64_t tiny) noexcept {
  return is_tiny() ? tiny : measured;
}

/// True with `--long`.
[[nodiscard]] bool is_long() noexcept;

/// Like `size`, for the number of steps of a short program. `--long` makes it ten times as large,
/// which separates the cost of a start from the cost of each message.
[[nodiscard]] inline std::int64_t length(std::int64_t measured, std::int64_t tiny) noexcept {
  return size(is_long() ? 10 * measured : measured, tiny);
}

/// System options with the number of workers from the argument of the benchmark.
[[nodiscard]] inline casty::system_options with_workers(const benchmark::State& state) {
  return {.name = "bench",
          .workers = static_cast<unsigned>(state.range(0)),
          .log = casty::log_level::warning};
}

/// Calls `run(system)` repeatedly. `run` spawns its actors, waits for their result, checks it, and
/// leaves no actor running. Work after the result is not measured. Items are handled messages.
template <class Run>
void measure_whole(benchmark::State& state, Run run) {
  casty::actor_system system(with_workers(state));
  const auto run_once = [&] {
    const meter measurement;
    run(system);
    const cost spent = measurement.read();
    require(system.drain(timeout_max), "the program does not come to rest");
    return spent;
  };
  (void)run_once();  // lets the pools grow to the required size
  const std::uint64_t handled_before = system.counts().handled;
  std::uint64_t allocated = 0;
  while (state.KeepRunning()) {
    const cost spent = run_once();
    allocated += spent.allocations;
    state.SetIterationTime(static_cast<double>(spent.nanoseconds) * 1e-9);
  }
  require(system.counts().dead == 0, "a message has not found its actor");
  state.SetItemsProcessed(static_cast<std::int64_t>(system.counts().handled - handled_before));
  state.counters["allocations"] =
      static_cast<double>(allocated) / static_cast<double>(state.iterations());
}

/// Reports milliseconds per run, and the minimum of all repetitions.
inline void on_workers(benchmark::internal::Benchmark* bench) {
  nanoseconds(bench);
  bench->Unit(benchmark::kMillisecond)->ArgName("workers")->Arg(1)->Arg(2);
}

}  // namespace bench
