// Measures the time until an actor that watches a hundred thousand others is notified that all of
// them have stopped.
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Stop {};
struct Watched : casty::protocol<Stop> {};

casty::behavior<Watched> watched() {
  return behaviors::receive<Watched>([](Stop) { return behaviors::stopped; });
}

struct Prepare {
  std::int64_t actors;
  casty::reply_to<std::int64_t> reply;
};
struct Begin {
  casty::reply_to<std::int64_t> reply;  // the number of stopped actors
};
struct Watcher : casty::protocol<Prepare, Begin, casty::terminated> {};

struct watching {
  std::vector<casty::actor_ref<Watched>> actors = {};
  std::int64_t stopped = 0;
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

casty::behavior<Watcher> watcher() {
  using context = casty::actor_context<Watcher>;
  return behaviors::with_state<Watcher>(
      watching{},
      [](context& ctx, watching& state, const Prepare& m) {
        for (std::int64_t each = 0; each < m.actors; ++each) {
          state.actors.push_back(ctx.system().spawn(watched()));
          ctx.watch(state.actors.back());
        }
        m.reply.tell(m.actors);
        return behaviors::same;
      },
      [](watching& state, const Begin& m) {
        state.reply = m.reply;
        for (const auto& each : state.actors) {
          each.tell(Stop{});
        }
        return behaviors::same;
      },
      [](watching& state, const casty::terminated&) -> casty::outcome {
        if (++state.stopped < static_cast<std::int64_t>(state.actors.size())) {
          return behaviors::same;
        }
        state.reply->tell(state.stopped);
        return behaviors::stopped;
      });
}

// Spawning and watching are not measured.
void watched_stops(benchmark::State& state) {
  const std::int64_t actors = bench::size(100'000, 1'000);
  casty::actor_system system(bench::with_workers(state));
  while (state.KeepRunning()) {
    const auto root = system.spawn(watcher());
    bench::require(system.ask<Prepare>(root, actors).within(bench::timeout_max).get() == actors &&
                       system.drain(bench::timeout_max),
                   "an actor is missing");
    const bench::meter measurement;
    const std::int64_t stopped = system.ask<Begin>(root).within(bench::timeout_max).get();
    const auto spent = measurement.read();
    bench::require(stopped == actors && system.drain(bench::timeout_max), "an end was not told");
    state.SetIterationTime(static_cast<double>(spent.nanoseconds) * 1e-9);
  }
}
BENCHMARK(watched_stops)->Apply(bench::on_workers);

}  // namespace
