#include "cluster/services/node_barriers.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace {

using casty::duration;
using casty::errc;
using support::on_formed_clusters;
namespace simulation = casty::simulation;

using Passing = casty::future<casty::barrier_passed>;

struct State {};
void start(simulation::node& /*node*/, State& /*state*/) {}

Passing arrive(simulation::cluster& c, unsigned node, std::uint32_t parties,
               duration timeout = duration::max()) {
  return c[node].system().barrier("phase", parties, timeout);
}

// Whether the node was released, within a second.
bool has_passed(Passing& passing) {
  return passing.is_ready_within(duration::seconds(1)) && passing.wait().has_value();
}

TEST_CASE("cluster/node_barriers: the last party releases all, again and again") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, State&) {
    for (unsigned round = 0; round < 5; ++round) {
      const auto last = static_cast<unsigned>(c.below(3));
      Passing first = arrive(c, (last + 1) % 3, 3);
      Passing second = arrive(c, (last + 2) % 3, 3);
      CHECK(!first.is_ready_within(duration::seconds(2)));
      CHECK(!second.is_ready_within(duration()));

      Passing third = arrive(c, last, 3);
      CHECK(has_passed(third));
      CHECK(has_passed(first));
      CHECK(has_passed(second));
    }
  });
}

TEST_CASE("cluster/node_barriers: a member that dies while it waits is not counted") {
  on_formed_clusters<State>(4, start, [](simulation::cluster& c, State&) {
    Passing first = arrive(c, 0, 3);
    {
      Passing killed = arrive(c, 3, 3);
      CHECK(!killed.is_ready_within(duration::seconds(1)));
      c[3].kill();
    }
    c.run_for(duration::seconds(10));
    Passing second = arrive(c, 1, 3);
    CHECK(!second.is_ready_within(duration::seconds(3)));
    CHECK(!first.is_ready_within(duration()));

    Passing third = arrive(c, 2, 3);
    CHECK(has_passed(third));
    CHECK(has_passed(first));
    CHECK(has_passed(second));
  });
}

TEST_CASE("cluster/node_barriers: a node that gives up withdraws, and can arrive again") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, State&) {
    CHECK(arrive(c, 0, 2, duration::seconds(1)).wait().error() == errc::timeout);
    CHECK(arrive(c, 0, 2).within(duration::seconds(1)).wait().error() == errc::timeout);
    c.run_for(duration::seconds(1));

    Passing other = arrive(c, 1, 2);
    CHECK(!other.is_ready_within(duration::seconds(2)));

    Passing again = arrive(c, 0, 2);
    CHECK(has_passed(again));
    CHECK(has_passed(other));
  });
}

TEST_CASE("cluster/node_barriers: errors name the barrier, and for how many parties it waits") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, State&) {
    CHECK_THROWS_WITH_AS(arrive(c, 0, 2, duration::seconds(1)).get(),
                         "casty: timeout: barrier 'phase' for 2 parties", casty::error);
  });
}

// The timeouts end close to the arrival of the last party.
TEST_CASE("cluster/node_barriers: with timeouts, all parties are released or none") {
  unsigned released = 0;
  unsigned withdrawn = 0;
  for (std::int64_t late = -10; late <= 110; late += 20) {
    on_formed_clusters<State>(3, start, [&](simulation::cluster& c, State&) {
      Passing first = arrive(c, 0, 2, duration::seconds(1));
      c.run_for(duration::milliseconds(1000 + late));
      Passing second = arrive(c, 1, 2, duration::seconds(1));

      const bool has_first_passed = first.wait().has_value();
      CHECK(second.wait().has_value() == has_first_passed);
      ++(has_first_passed ? released : withdrawn);
    });
  }
  CHECK(released > 0);
  CHECK(withdrawn > 0);
}

TEST_CASE("cluster/node_barriers: a minority waits, and its arrival ends when it is removed") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, State&) {
    const auto alone = static_cast<unsigned>(c.below(3));
    c.partition({alone});
    Passing cut_off = arrive(c, alone, 3);
    Passing first = arrive(c, (alone + 1) % 3, 3);
    Passing second = arrive(c, (alone + 2) % 3, 3);
    CHECK(!cut_off.is_ready_within(duration::seconds(20)));
    CHECK(!first.is_ready_within(duration()));

    c.heal();
    c.run_for(duration::seconds(20));
    REQUIRE(cut_off.wait().error() == errc::unavailable);
    CHECK(!first.is_ready_within(duration()));
    Passing again = arrive(c, alone, 3);
    CHECK(has_passed(again));
    CHECK(has_passed(first));
    CHECK(has_passed(second));
  });
}

TEST_CASE("cluster/node_barriers: a node that was just removed arrives when it is a member again") {
  struct Removal {
    std::optional<Passing> passing = {};
  };
  const auto arrive_when_removed = [](simulation::node& node, Removal& removal) {
    node.system().event_stream().subscribe([&](const casty::removed_from_cluster&) {
      removal.passing.emplace(node.system().barrier("again", 1));
    });
  };
  on_formed_clusters<Removal>(3, arrive_when_removed, [](simulation::cluster& c, Removal& removal) {
    c.partition({0});
    c.run_for(duration::seconds(20));
    c.heal();
    c.eventually("three members", [&] { return support::is_whole(c); }, duration::seconds(10));

    REQUIRE(removal.passing);
    CHECK(has_passed(*removal.passing));
  });
}

TEST_CASE("cluster/node_barriers: calls of one node are one party") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, State&) {
    Passing first = arrive(c, 0, 2);
    Passing second = arrive(c, 0, 2);
    CHECK(!first.is_ready_within(duration::seconds(1)));
    CHECK(arrive(c, 0, 3).wait().error() == errc::bad_argument);
    CHECK(arrive(c, 1, 3).wait().error() == errc::bad_argument);

    Passing other = arrive(c, 1, 2);
    CHECK(has_passed(other));
    CHECK(has_passed(first));
    CHECK(has_passed(second));
  });
}

TEST_CASE("cluster/node_barriers: the leader dies while members wait") {
  on_formed_clusters<State>(5, start, [](simulation::cluster& c, State&) {
    std::vector<Passing> waiting;
    for (unsigned node = 0; node < 4; ++node) {
      waiting.push_back(arrive(c, node, 4));
      if (node == 2) {
        c[4].kill();
      }
    }
    for (Passing& each : waiting) {
      CHECK(each.is_ready_within(duration::seconds(10)));
      CHECK(each.wait().has_value());
    }
  });
}

}  // namespace
