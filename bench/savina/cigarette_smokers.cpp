// Measures how fast an arbiter selects random smokers, one after the other, while they smoke.
#include <random>
#include <vector>

#include "support/whole.hpp"
#include "support/work.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Smoke {
  int units;  // duration
};
struct Exit {};
struct Smoker : casty::protocol<Smoke, Exit> {};

struct Started {};
struct Ended {
  std::int64_t smoked;
};
struct Start {
  std::int64_t smokers;
  std::int64_t rounds;
  casty::reply_to<std::int64_t> reply;
};
struct Arbiter : casty::protocol<Started, Ended, Start> {};

struct smoker_state {
  std::minstd_rand random;
  std::int64_t smoked = 0;
  double last = 0;
};

casty::behavior<Smoker> smoker(unsigned number, casty::actor_ref<Arbiter> arbiter) {
  return behaviors::with_state<Smoker>(
      smoker_state{std::minstd_rand(number + 1)},
      [arbiter](smoker_state& state, Smoke m) {
        arbiter.tell(Started{});
        state.last += bench::work(m.units, state.random);
        ++state.smoked;
        return behaviors::same;
      },
      [arbiter](smoker_state& state, Exit) {
        bench::require(state.last >= 0, "a smoke is less than nothing");
        arbiter.tell(Ended{state.smoked});
        return behaviors::stopped;
      });
}

struct arbiter_state {
  std::minstd_rand random = std::minstd_rand(1);
  std::vector<casty::actor_ref<Smoker>> smokers = {};
  std::int64_t left = 0;  // rounds
  std::size_t ended = 0;
  std::int64_t smoked = 0;
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

void choose(arbiter_state& state) {
  constexpr unsigned units_most = 100;
  --state.left;
  const std::size_t chosen = state.random() % state.smokers.size();
  state.smokers[chosen].tell(Smoke{static_cast<int>(state.random() % units_most)});
}

casty::behavior<Arbiter> arbiter() {
  return behaviors::with_state<Arbiter>(
      arbiter_state{},
      [](arbiter_state& state, Started) {
        if (state.left > 0) {
          choose(state);
        } else {
          for (const auto& each : state.smokers) {
            each.tell(Exit{});
          }
        }
        return behaviors::same;
      },
      [](arbiter_state& state, Ended m) -> casty::outcome {
        state.smoked += m.smoked;
        if (++state.ended < state.smokers.size()) {
          return behaviors::same;
        }
        state.reply->tell(state.smoked);
        return behaviors::stopped;
      },
      [](casty::actor_context<Arbiter>& ctx, arbiter_state& state, const Start& m) {
        state.left = m.rounds;
        state.reply = m.reply;
        for (std::int64_t each = 0; each < m.smokers; ++each) {
          const auto number = static_cast<unsigned>(each);
          state.smokers.push_back(ctx.system().spawn(smoker(number, ctx.self())));
        }
        choose(state);
        return behaviors::same;
      });
}

void cigarette_smokers(benchmark::State& state) {
  const std::int64_t smokers = bench::size(200, 5);
  const std::int64_t rounds = bench::length(20'000, 50);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto root = system.spawn(arbiter());
    const std::int64_t smoked =
        system.ask<Start>(root, smokers, rounds).within(bench::timeout_max).get();
    bench::require(smoked == rounds, "a round is missing");
  });
}
BENCHMARK(cigarette_smokers)->Apply(bench::on_workers);

}  // namespace
