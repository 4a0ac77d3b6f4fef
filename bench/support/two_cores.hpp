/// @file
/// A system with two workers on two cores. Its measurements use the unit L, the transfer time of a
/// cache line between the cores.
#pragma once

#include <array>

#include "support/meter.hpp"

namespace bench {

/// Two cores that this process may use. If there is only one, both elements are equal.
[[nodiscard]] std::array<int, 2> two_cores() noexcept;

/// Binds the calling thread to a core.
void keep_to(int core) noexcept;

/// L in nanoseconds: the median of many short measurements, in which two threads on two cores
/// alternately write to a cache line. Takes a few milliseconds.
[[nodiscard]] double line_transfer();

/// Whether chatty actors may come to share a worker, as they do in the programs of users.
enum class placement { free, apart };

struct Settle {
  int core;
  placement actors;
  casty::reply_to<unsigned long> reply;  // the thread on which the actor runs
};
[[nodiscard]] casty::behavior<Settle> settler();

/// Two workers, each bound to its own core. Actors without a parent are assigned to them in turn,
/// beginning with the first one.
class two_workers {
 public:
  explicit two_workers(placement actors = placement::free);

  casty::actor_system system{{.name = "bench", .workers = 2, .log = casty::log_level::warning}};
};

/// Like `measure`, but also measures L immediately before and after each run. Reports the mean as
/// `L` in nanoseconds, and the time of one operation as `in_L` in this unit.
template <class Run>
void measure_in_lines(benchmark::State& state, std::int64_t step, std::int64_t most, Run run) {
  if (two_cores()[0] == two_cores()[1]) {
    state.SkipWithError("one core only");
    return;
  }
  const std::int64_t wanted = std::min<std::int64_t>(state.max_iterations, most);
  const std::int64_t count = std::max<std::int64_t>(1, wanted / step) * step;
  (void)run(count);
  double lines = 0;
  double nanoseconds = 0;
  std::int64_t runs = 0;
  while (state.KeepRunningBatch(count)) {
    const double line_before = line_transfer();
    const cost spent = run(count);
    lines += (line_before + line_transfer()) / 2;
    nanoseconds += static_cast<double>(spent.nanoseconds);
    ++runs;
    state.SetIterationTime(static_cast<double>(spent.nanoseconds) * 1e-9);
  }
  const double line = lines / static_cast<double>(runs);
  state.counters["L"] = line;
  state.counters["in_L"] = nanoseconds / static_cast<double>(state.iterations()) / line;
}

}  // namespace bench
