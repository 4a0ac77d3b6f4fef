// Measures the cost of an actor that is spawned, handles one message, and stops.
#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Finished {};
struct Start {
  std::int64_t lives;
  casty::reply_to<std::int64_t> reply;
};
struct Parent : casty::protocol<Finished, Start> {};

struct Work {
  casty::actor_ref<Parent> from;
};

casty::behavior<Work> child() {
  return behaviors::receive<Work>([](const Work& m) {
    m.from.tell(Finished{});
    return behaviors::stopped;
  });
}

// The parent spawns the next actor when the previous one has reported that its work is finished.
struct living {
  std::int64_t left = 0;
  std::int64_t ended = 0;
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

casty::behavior<Parent> parent() {
  using context = casty::actor_context<Parent>;
  return behaviors::with_state<Parent>(
      living{},
      [](context& ctx, living& state, Finished) -> casty::outcome {
        ++state.ended;
        if (--state.left > 0) {
          ctx.spawn(child()).tell(Work{ctx.self()});
          return behaviors::same;
        }
        state.reply->tell(state.ended);
        return behaviors::stopped;
      },
      [](context& ctx, living& state, const Start& m) {
        state.left = m.lives;
        state.reply = m.reply;
        ctx.spawn(child()).tell(Work{ctx.self()});
        return behaviors::same;
      });
}

void short_lives(benchmark::State& state) {
  const std::int64_t lives = bench::size(100'000, 1'000);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(parent());
    const std::int64_t ended = system.ask<Start>(root, lives).within(bench::timeout_max).get();
    bench::require(ended == lives, "a life is missing");
  });
}
BENCHMARK(short_lives)->Apply(bench::on_workers);

}  // namespace
