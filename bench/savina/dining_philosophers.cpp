// Measures how fast philosophers eat if one arbitrator grants or refuses the forks.
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Eat {};
struct Denied {};
struct Begin {};
struct Philosopher : casty::protocol<Eat, Denied, Begin> {};

struct Hungry {
  std::size_t seat;
  casty::actor_ref<Philosopher> from;
};
struct Done {
  std::size_t seat;
};
struct Leave {};
struct Start {
  std::size_t seats;
  std::int64_t rounds;
  casty::reply_to<std::int64_t> reply;
};
struct Arbitrator : casty::protocol<Hungry, Done, Leave, Start> {};

casty::behavior<Philosopher> philosopher(std::size_t seat, std::int64_t rounds,
                                         casty::actor_ref<Arbitrator> table) {
  using context = casty::actor_context<Philosopher>;
  return behaviors::with_state<Philosopher>(
      rounds,
      [=](context& ctx, std::int64_t& left, Eat) -> casty::outcome {
        table.tell(Done{seat});
        if (--left > 0) {
          table.tell(Hungry{seat, ctx.self()});
          return behaviors::same;
        }
        table.tell(Leave{});
        return behaviors::stopped;
      },
      [=](context& ctx, const std::int64_t&, Denied) {
        table.tell(Hungry{seat, ctx.self()});
        return behaviors::same;
      },
      [=](context& ctx, const std::int64_t&, Begin) {
        table.tell(Hungry{seat, ctx.self()});
        return behaviors::same;
      });
}

struct table_state {
  std::vector<bool> taken = {};  // forks
  std::size_t seated = 0;
  std::int64_t meals = 0;
  std::optional<casty::reply_to<std::int64_t>> reply = {};
};

void start(casty::actor_context<Arbitrator>& ctx, table_state& state, const Start& m) {
  state.taken.assign(m.seats, false);
  state.seated = m.seats;
  state.reply = m.reply;
  for (std::size_t seat = 0; seat < m.seats; ++seat) {
    ctx.system().spawn(philosopher(seat, m.rounds, ctx.self())).tell(Begin{});
  }
}

casty::behavior<Arbitrator> arbitrator() {
  return behaviors::with_state<Arbitrator>(
      table_state{},
      [](table_state& state, const Hungry& m) {
        auto left = state.taken[m.seat];
        auto right = state.taken[(m.seat + 1) % state.taken.size()];
        if (left || right) {
          m.from.tell(Denied{});
        } else {
          left = true;
          right = true;
          ++state.meals;
          m.from.tell(Eat{});
        }
        return behaviors::same;
      },
      [](table_state& state, Done m) {
        state.taken[m.seat] = false;
        state.taken[(m.seat + 1) % state.taken.size()] = false;
        return behaviors::same;
      },
      [](table_state& state, Leave) -> casty::outcome {
        if (--state.seated > 0) {
          return behaviors::same;
        }
        state.reply->tell(state.meals);
        return behaviors::stopped;
      },
      [](casty::actor_context<Arbitrator>& ctx, table_state& state, const Start& m) {
        start(ctx, state, m);
        return behaviors::same;
      });
}

void dining_philosophers(benchmark::State& state) {
  const std::int64_t seats = bench::size(20, 5);
  const std::int64_t rounds = bench::length(10'000, 20);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto table = system.spawn(arbitrator());
    const std::int64_t meals = system.ask<Start>(table, static_cast<std::size_t>(seats), rounds)
                                   .within(bench::timeout_max)
                                   .get();
    bench::require(meals == seats * rounds, "a meal is missing");
  });
}
BENCHMARK(dining_philosophers)->Apply(bench::on_workers);

}  // namespace
