// Measures the cost of spawning an actor, in memory used before and in new memory, and the memory
// of an idle actor.
#include "support/family.hpp"
#include "support/resident.hpp"

namespace {

void warm(benchmark::State& state) {
  bench::families actors(bench::idle<2>);
  bench::measure(state, 1, 1'000, [&](std::int64_t count) {
    const auto spent = actors.spawn(count, false);
    actors.end();
    return spent;
  });
}
BENCHMARK(warm)->Apply(bench::nanoseconds);

struct memory {
  bench::cost spent;
  std::int64_t bytes;
};

template <unsigned Words>
memory spawn_in_new_memory(std::int64_t count) {
  bench::families actors(bench::idle<Words>);
  const std::int64_t bytes_before = bench::resident();
  const auto spent = actors.spawn(count, false);
  return {spent, bench::resident() - bytes_before};
}

template <unsigned Words>
void cold(benchmark::State& state) {
  const std::int64_t count = bench::is_tiny() ? 1'000 : 1'000'000;
  while (state.KeepRunningBatch(count)) {
    const auto found =
        bench::in_a_new_process<memory>([=] { return spawn_in_new_memory<Words>(count); });
    const auto actors = static_cast<double>(count);
    state.SetIterationTime(static_cast<double>(found.spent.nanoseconds) * 1e-9);
    state.counters["allocations"] = static_cast<double>(found.spent.allocations) / actors;
    state.counters["bytes"] = static_cast<double>(found.bytes) / actors;
  }
}
BENCHMARK(cold<2>)->Name("cold/state:16")->Apply(bench::nanoseconds)->Iterations(1);
BENCHMARK(cold<8>)->Name("cold/state:64")->Apply(bench::nanoseconds)->Iterations(1);

}  // namespace
