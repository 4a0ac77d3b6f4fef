// Measures the cost of stopping an actor.
#include "support/family.hpp"

namespace {

void stop(benchmark::State& state) {
  bench::families actors(bench::idle<2>);
  bench::measure(state, 1, 1'000, [&](std::int64_t count) {
    (void)actors.spawn(count, true);
    const auto spent = actors.stop(false);
    actors.end();
    return spent;
  });
}
BENCHMARK(stop)->Apply(bench::nanoseconds);

}  // namespace
