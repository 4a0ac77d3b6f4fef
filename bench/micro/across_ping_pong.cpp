// Measures the cost of a message between two actors on two busy cores. The unit is the transfer
// time of a cache line between the two cores.
#include <vector>

#include "support/two_cores.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Player;
struct Ball {
  casty::actor_ref<Player> from;
  std::int64_t left;
};
struct Player : casty::protocol<Ball> {};

struct Over {};
struct Serve {
  std::int64_t hits;  // per ball
  casty::reply_to<bench::cost> reply;
};
struct Referee : casty::protocol<Over, Serve> {};

// The state of a match with several balls. Only the referee uses it.
struct match {
  std::vector<casty::actor_ref<Player>> near;
  std::vector<casty::actor_ref<Player>> far;
  std::size_t over = 0;
  bench::lap lap;
};

casty::behavior<Player> player(casty::actor_ref<Referee> referee) {
  return behaviors::receive<Player>([referee](casty::actor_context<Player>& ctx, const Ball& m) {
    if (m.left == 0) {
      referee.tell(Over{});
    } else {
      m.from.tell(Ball{ctx.self(), m.left - 1});
    }
    return behaviors::same;
  });
}

casty::behavior<Referee> referee(match& game) {
  return behaviors::receive<Referee>(
      [&game](Over) {
        if (++game.over == game.near.size()) {
          game.lap.end();
        }
        return behaviors::same;
      },
      [&game](const Serve& m) {
        game.over = 0;
        game.lap.begin(m.reply);
        for (std::size_t each = 0; each < game.near.size(); ++each) {
          game.far[each].tell(Ball{game.near[each], m.hits - 1});
        }
        return behaviors::same;
      });
}

// The two players of each pair start on different workers.
template <bench::placement Actors>
void across(benchmark::State& state) {
  match game;
  bench::two_workers workers(Actors);
  casty::actor_system& system = workers.system;
  const auto decides = system.spawn(referee(game));
  for (std::int64_t pair = 0; pair < state.range(0); ++pair) {
    game.far.push_back(system.spawn(player(decides)));
    game.near.push_back(system.spawn(player(decides)));
  }
  bench::measure_in_lines(state, state.range(0), 1'000'000, [&](std::int64_t hits) {
    bench::require(system.drain(bench::timeout_max), "the players do not come to rest");
    const std::uint64_t handled_before = system.counts().handled;
    const std::int64_t each = hits / state.range(0);
    const auto spent = system.ask<Serve>(decides, each).within(bench::timeout_max).get();
    const auto pairs = static_cast<std::uint64_t>(state.range(0));
    const std::uint64_t handled = static_cast<std::uint64_t>(hits) + pairs + 1;
    bench::require(
        system.drain(bench::timeout_max) && system.counts().handled - handled_before == handled,
        "a hit of a ball is missing");
    return spent;
  });
}

void by_pairs(benchmark::internal::Benchmark* bench) {
  bench->Apply(bench::nanoseconds)->ArgName("pairs")->Arg(1)->Arg(1000);
}
BENCHMARK(across<bench::placement::apart>)->Name("across_ping_pong")->Apply(by_pairs);
BENCHMARK(across<bench::placement::free>)->Name("placed_ping_pong")->Apply(by_pairs);

}  // namespace
