// Measures the cost of watching an actor, and of being notified that it has stopped.
#include "support/family.hpp"

namespace {

void watch(benchmark::State& state) {
  bench::families actors(bench::idle<2>);
  bench::measure(state, 1, 1'000, [&](std::int64_t count) {
    (void)actors.spawn(count, true);
    const auto spent = actors.watch();
    (void)actors.stop(true);
    actors.end();
    return spent;
  });
}
BENCHMARK(watch)->Apply(bench::nanoseconds);

// Includes the cost of stopping the actors.
void stop_and_terminated(benchmark::State& state) {
  bench::families actors(bench::idle<2>);
  bench::measure(state, 1, 1'000, [&](std::int64_t count) {
    (void)actors.spawn(count, true);
    (void)actors.watch();
    const auto spent = actors.stop(true);
    actors.end();
    return spent;
  });
}
BENCHMARK(stop_and_terminated)->Apply(bench::nanoseconds);

}  // namespace
