// Measures the cost of a hop in a ring of actors.
#include <vector>

#include "support/meter.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Token {
  std::int64_t left;
};
struct Node;
struct Join {
  casty::actor_ref<Node> next;
};
struct Go {
  std::int64_t hops;
  casty::reply_to<bench::cost> reply;
};
struct Node : casty::protocol<Token, Join, Go> {};

struct race {
  std::int64_t running = 0;  // number of tokens
  bench::lap lap;
};

casty::behavior<Node> node(race& progress, casty::actor_ref<Node> next) {
  return behaviors::receive<Node>(
      [&progress, next](Token m) {
        if (m.left > 0) {
          next.tell(Token{m.left - 1});
        } else if (--progress.running == 0) {
          progress.lap.end();
        }
        return behaviors::same;
      },
      [&progress](const Join& m) { return node(progress, m.next); },
      [&progress, next](const Go& m) {
        progress.lap.begin(m.reply);
        for (std::int64_t token = 0; token < progress.running; ++token) {
          next.tell(Token{m.hops - 1});
        }
        return behaviors::same;
      });
}

casty::behavior<Node> alone(race& progress) {
  return behaviors::receive<Node>(behaviors::ignore<Token, Go>,
                                  [&progress](const Join& m) { return node(progress, m.next); });
}

// Arguments: number of actors in the ring, and number of tokens.
void ring(benchmark::State& state) {
  race progress;
  casty::actor_system system(bench::one_worker());
  const auto first = system.spawn(alone(progress));
  auto next = first;
  for (std::int64_t member = 1; member < state.range(0); ++member) {
    next = system.spawn(node(progress, next));
  }
  first.tell(Join{next});
  const std::int64_t tokens = state.range(1);
  bench::measure(state, tokens, 1'000'000, [&](std::int64_t hops) {
    progress.running = tokens;
    bench::require(system.drain(), "the ring does not come to rest");
    const std::uint64_t handled_before = system.counts().handled;
    const auto spent = system.ask<Go>(first, hops / tokens).within(bench::timeout_max).get();
    const auto handled = static_cast<std::uint64_t>(hops) + 1;  // plus the start message
    bench::require(system.drain() && system.counts().handled - handled_before == handled,
                   "a hop is missing");
    return spent;
  });
}
BENCHMARK(ring)
    ->Apply(bench::nanoseconds)
    ->ArgNames({"members", "tokens"})
    ->Args({100, 1})
    ->Args({1000, 1})
    ->Args({1000, 1000});

}  // namespace
