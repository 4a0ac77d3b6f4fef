// The walk beside load, failovers, erasures, deleted events, and nodes of two versions.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/seed_range.hpp"
#include "support/walked_boards.hpp"

namespace snapshot_walk_seeds_test {

using namespace std::chrono_literals;
using namespace support::walked;
namespace simulation = casty::simulation;

constexpr std::size_t board_count = 16;
constexpr std::size_t compacted_boards = 3;  // the first ones have lost their events to a policy
constexpr std::int64_t first_events = 120;
constexpr unsigned members = 3;

struct board_history {
  std::int64_t acknowledged = first_events;
  std::int64_t sent = first_events;
  bool may_be_erased = false;
};

struct day {
  world shared;
  std::vector<board_history> histories{board_count};
};

casty::entity_name<Board> board_at(std::size_t number) { return boards[std::to_string(number)]; }

void roll(simulation::cluster& c, const std::string& version, unsigned nodes = members) {
  for (unsigned each = 0; each < nodes; ++each) {
    c[each].set_version(version);
    if (c[each].is_up() && !c[each].is_paused()) {
      restart(c[each], version);
    }
    c.run_for(casty::duration::milliseconds(static_cast<std::int64_t>(3000 + c.below(9000))));
  }
}

// The seed chooses the kind of change. All versions have the same options.
void define_releases(simulation::cluster& c, world& shared) {
  release first{.options = {.num_shards = 4, .walk_share = c.below(2) == 0 ? 0.01 : 0.1}};
  first.options.replays_in_background = c.below(2) == 0;
  first.options.passivate_after = c.below(2) == 0 ? 2s : 120s;
  if (c.below(4) != 0) {
    first.options.replay_version = "1";
  }
  release second = first;
  second.rate = 2;
  const std::uint64_t change = c.below(3);
  if (change == 1) {
    second.form = state_form::longer;
  } else if (change == 2) {
    second.options.replay_version = "2";
  }
  shared.releases["1"] = first;
  shared.releases["2"] = second;
}

void send_command(simulation::cluster& c, day& d) {
  const std::size_t number = c.below(board_count);
  board_history& history = d.histories[number];
  casty::cluster_client& client = c[members].client();
  if (history.may_be_erased && number % 2 == 0) {
    return;  // it must stay empty
  }
  const auto events = static_cast<std::int64_t>(1 + c.below(60));
  history.sent += events;
  client.ask<Score>(board_at(number), events)
      .then([&history, events](const casty::result<std::int64_t>& reply) {
        history.acknowledged += reply ? events : 0;
      });
}

void erase_one(simulation::cluster& c, day& d) {
  const std::size_t number = compacted_boards + c.below(board_count - compacted_boards);
  d.histories[number].may_be_erased = true;
  try {
    casty::clustered_actor_system& node = c[static_cast<unsigned>(c.below(members))].system();
    node.erase(board_at(number)).then([&c](const casty::result<bool>& reply) {
      if (reply) {
        c.reached("an erasure");
      }
    });
  } catch (const casty::error& refused) {  // the node is down, or is stopping
    c.reached(casty::to_string(refused.code()));
  }
}

void check_boards(simulation::cluster& c, const day& d, std::int64_t rate) {
  for (std::size_t number = 0; number < board_count; ++number) {
    const board_history& history = d.histories[number];
    const View view = c[members].client().ask<Look>(board_at(number)).get();
    c.check("no event is invented", view.events <= history.sent);
    c.check("no event is lost", history.may_be_erased || view.events >= history.acknowledged);
    c.check("a state equals its full replay",
            number < compacted_boards || view.points == rate * view.events);
  }
}

void run_day(simulation::cluster& c, day& d) {
  const auto fill = [&](std::size_t first, std::size_t end) {
    for (std::size_t number = first; number < end; ++number) {
      (void)c[members].client().ask<Score>(board_at(number), first_events).get();
    }
  };
  fill(0, compacted_boards);
  define_releases(c, d.shared);
  roll(c, "1");
  fill(compacted_boards, board_count);

  c.offer_load(3, 100s, [&] { send_command(c, d); });
  c.offer_load(0.04, 100s, [&] { erase_one(c, d); });
  roll(c, "2", c.below(4) == 0 ? 1 : members);
  for (int failover = 0; failover < 3; ++failover) {
    c.run_for(casty::duration::milliseconds(static_cast<std::int64_t>(8000 + c.below(8000))));
    simulation::node& node = c[static_cast<unsigned>(c.below(members))];
    c.below(2) == 0 ? node.kill() : node.cut_power();
    c.run_for(casty::duration::milliseconds(static_cast<std::int64_t>(c.below(8000))));
    node.start();
  }
  const bool rolls_back = c.below(2) == 0;
  roll(c, rolls_back ? "1" : "2");
  c.run_for(60s);
  c.eventually("the walk ends", [&] { return total_of(c, "casty_walk_shards_left") == 0; }, 10min);
  c.run_for(20s);
  check_boards(c, d, rolls_back ? 1 : 2);
}

TEST_CASE("sharding/walk: after any day, each state equals the full replay of its events") {
  simulation::options options{.nodes = members + 1, .length = {}, .clients = 1};
  options.node.data_dir = "data";
  SUBCASE("in files") { options.node.storage = "sqlite:events"; }
  SUBCASE("in a database") { options.node.storage = "postgresql://simulated"; }
  const auto program = [](simulation::node& node, day& d) {
    if (!node.is_client()) {
      d.shared.releases[""].options.snapshots = {{.events = 50, .keep = 1, .deletes_events = true}};
      host(node, d.shared);
    }
  };

  (void)simulation::explore<day>(support::seeds_of_suite(15), options, program, run_day);
}

}  // namespace snapshot_walk_seeds_test
