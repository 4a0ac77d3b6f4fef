/// @file
/// Measures operations that are long enough to run once per repetition.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "support/meter.hpp"

namespace bench {

/// Reports milliseconds. Each repetition calls the benchmark's function again, for one iteration.
inline void single_run(benchmark::internal::Benchmark* bench) {
  nanoseconds(bench);
  bench->Unit(benchmark::kMillisecond)->Iterations(1);
}

/// Reports a time as the result of a `single_run`.
inline void report(benchmark::State& state, std::int64_t nanoseconds) {
  while (state.KeepRunning()) {
    state.SetIterationTime(static_cast<double>(nanoseconds) * 1e-9);
  }
}

/// Reports the time of `run()` as the result of a `single_run`.
template <class Run>
void measure_once(benchmark::State& state, const Run& run) {
  const meter measurement;
  run();
  report(state, measurement.read().nanoseconds);
}

[[nodiscard]] inline std::int64_t median_of(std::vector<std::int64_t> values) {
  std::ranges::sort(values);
  return values.at(values.size() / 2);
}

}  // namespace bench
