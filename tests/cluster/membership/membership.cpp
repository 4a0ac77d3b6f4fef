#include "cluster/membership/membership.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "support/membership_world.hpp"
#include "support/stepped_member.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;
using support::membership_world;

duration ms(std::int64_t count) { return duration::milliseconds(count); }

void start_all(membership_world& world) {
  for (std::size_t at = 0; at < world.size(); ++at) {
    world.start(at);
  }
}

// Runs a test on whole clusters, some time after their start. A broken promise names its seed.
template <class Body>
void under_seeds(const membership_world::options& chosen, const Body& body) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    membership_world world(seed, chosen);
    start_all(world);
    REQUIRE(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
    world.run(duration::seconds(10));
    body(world);
  }
}

std::size_t other_than(std::size_t at) { return at == 0 ? 1 : 0; }

TEST_CASE("cluster/membership: founders form a cluster within 2 s, and others join") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    membership_world world(seed, {});
    start_all(world);

    CHECK(world.runs_until([&] { return world.leader().has_value(); }, ms(2000)));
    CHECK(world.runs_until([&] { return world.is_whole(); }, ms(3000)));
  }
}

TEST_CASE("cluster/membership: founders on two sides of a partition form no cluster") {
  membership_world world(1, {.nodes = 3});
  world.divide({0});
  start_all(world);
  world.run(duration::seconds(60));
  CHECK(world.core(1).missing_founders() == std::vector{membership_world::address(0)});
  CHECK(world.core(1).cluster_id() == 0);

  world.heal();
  CHECK(world.runs_until([&] { return world.is_whole(); }, ms(2000)));
}

TEST_CASE("cluster/membership: a leader that dies is replaced, and removed within 5.5 s") {
  under_seeds({}, [](membership_world& world) {
    const std::size_t leader = world.leader().value();
    world.kill(leader);
    const duration deadline = world.now() + ms(5500);

    CHECK(world.runs_until([&] { return world.leader().has_value(); }, ms(3000)));
    CHECK(world.runs_until([&] { return world.is_whole(); }, deadline - world.now()));
  });
}

TEST_CASE("cluster/membership: with `fast`, a dead leader is removed within 2 s") {
  under_seeds({.timing = fast_timing()}, [](membership_world& world) {
    world.kill(world.leader().value());

    CHECK(world.runs_until([&] { return world.is_whole(); }, ms(2000)));
  });
}

TEST_CASE("cluster/membership: the minority stops before the majority removes it, then rejoins") {
  under_seeds({.has_skewed_clocks = true}, [](membership_world& world) {
    const std::size_t leader = world.leader().value();
    const std::size_t other = other_than(leader);
    const std::size_t third = 4 - (leader + other) % 3;
    world.divide({leader, other});
    world.run(ms(3700));
    CHECK_FALSE(world.may_act(leader));
    CHECK_FALSE(world.may_act(other));

    const auto has_removed = [&] { return world.core(third).state()->members().size() == 3; };
    CHECK(world.runs_until(has_removed, ms(2500)));
    CHECK(world.core(other).state()->members().size() == 5);

    world.heal();
    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
  });
}

TEST_CASE("cluster/membership: a node that restarts at once is a new member") {
  under_seeds({}, [](membership_world& world) {
    const std::size_t restarted = world.pick(5);
    const member_id earlier = world.core(restarted).self();
    world.kill(restarted);
    world.start(restarted);

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(5)));
    CHECK(world.core(restarted).self() > earlier);
  });
}

TEST_CASE("cluster/membership: each of two members and a witness votes, so any one may fail") {
  under_seeds({.nodes = 3, .founders = 2, .witnesses = 1}, [](membership_world& world) {
    CHECK(world.core(2).state()->find(world.core(2).self())->node.roles.front() == "witness");
    for (std::size_t at = 0; at < 3; ++at) {
      CHECK(world.core(at).log().voters.size() == 3);
    }
    world.kill(world.pick(3));

    CHECK(world.runs_until([&] { return world.is_whole(); }, ms(6500)));
  });
}

TEST_CASE("cluster/membership: a member that was paused for 30 s may not act, and joins again") {
  under_seeds({}, [](membership_world& world) {
    const std::size_t paused = world.pick(5);
    const member_id earlier = world.core(paused).self();
    world.pause(paused, duration::seconds(30));
    world.run(duration::seconds(30) - ms(1));
    CHECK_FALSE(world.may_act(paused));

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
    CHECK(world.core(paused).self() > earlier);
  });
}

TEST_CASE("cluster/membership: nobody is removed when all nodes are paused for 60 s") {
  under_seeds({}, [](membership_world& world) {
    for (std::size_t at = 0; at < world.size(); ++at) {
      world.pause(at, duration::seconds(60));
    }
    world.run(duration::seconds(80));

    CHECK(world.is_whole());
    CHECK(world.endings().empty());
  });
}

TEST_CASE("cluster/membership: nobody is removed in a day with lost packets and slow links") {
#ifdef CASTY_SANITIZED
  constexpr int hours = 1;
#else
  constexpr int hours = 24;
#endif
  membership_world world(1, {.has_skewed_clocks = true});
  start_all(world);
  REQUIRE(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
  world.set_faults({.lost = 0.1, .delay_min = ms(50), .delay_max = ms(150)});
  world.run(duration::seconds(3600 * hours));

  CHECK(world.endings().empty());
  CHECK(world.is_whole());
}

TEST_CASE("cluster/membership: a broken link between two members removes nobody") {
  under_seeds({}, [](membership_world& world) {
    const std::size_t leader = world.leader().value();
    const std::size_t follower = (leader + 1) % 5;
    const std::size_t other = (leader + 2) % 5;
    world.cut(follower, other);
    world.cut(other, follower);
    world.run(duration::seconds(60));

    CHECK(world.endings().empty());
    CHECK(world.core(leader).state()->members().size() == 5);
  });
}

TEST_CASE("cluster/membership: a member leaves in order, also if it leads") {
  under_seeds({}, [](membership_world& world) {
    const std::size_t leaving = world.pick(2) == 0 ? world.leader().value() : world.pick(5);
    world.send_event(leaving, leave_requested{});

    CHECK(world.runs_until([&] { return !world.runs(leaving); }, duration::seconds(8)));
    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(3)));
    CHECK(world.endings().size() == 1);
    CHECK(world.endings()[0].reason == end_reason::left);
  });
}

TEST_CASE("cluster/membership: only the leader extends a lease") {
  under_seeds({.nodes = 3}, [](membership_world& world) {
    const std::size_t leader = world.leader().value();
    const std::size_t cut_off = (leader + 1) % 3;
    const std::string faulty = membership_world::address((leader + 2) % 3);
    world.divide({cut_off});
    world.run(ms(100));  // for messages on their way
    const cluster_state& state = *world.core(cut_off).state();
    const duration until = world.core(cut_off).may_act_until();
    const membership_message forged{.from = identity(state.find_address(faulty)->node),
                                    .to = membership_world::address(cut_off),
                                    .content = lease_confirmation{until.count()}};
    for (int count = 0; count < 50; ++count) {
      world.run(ms(100));
      world.send_event(cut_off, forged);
      CHECK(world.core(cut_off).may_act_until() <= until);
    }
  });
}

TEST_CASE("cluster/membership: all members can leave at once") {
  under_seeds({}, [](membership_world& world) {
    for (std::size_t at = 0; at < world.size(); ++at) {
      world.send_event(at, leave_requested{});
    }

    CHECK(world.runs_until([&] { return world.endings().size() == 5; }, duration::seconds(2)));
  });
}

TEST_CASE("cluster/membership: three nodes recover by themselves when two lose their logs") {
  under_seeds({.nodes = 3}, [](membership_world& world) {
    const std::size_t left = world.pick(3);
    for (std::size_t at = 0; at < 3; ++at) {
      if (at != left) {
        world.kill(at);
        world.start_after(at, ms(500));
      }
    }

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(20)));
    CHECK(world.checks().seen().at("a member gives up its cluster") == 1);
  });
}

// The founder returns with the state of the time when it was alone. Only the survivor can tell it
// that the logs of the other voters are lost.
TEST_CASE("cluster/membership: a founder that has missed all members learns that they are lost") {
  const membership_world::options one_founder{.nodes = 4, .founders = 1, .has_stored_logs = true};
  under_seeds(one_founder, [](membership_world& world) {
    const std::vector<std::uint64_t>& voters = world.core(0).log().voters;
    const auto votes = [&](std::size_t at) {
      return std::ranges::find(voters, world.core(at)
                                           .state()
                                           ->find_address(membership_world::address(at))
                                           ->node.log_id) != voters.end();
    };
    REQUIRE(votes(0));
    std::vector<std::size_t> lost;
    for (std::size_t at = 0; at < world.size(); ++at) {
      if (votes(at)) {
        lost.push_back(at);
      }
    }
    REQUIRE(lost.size() == 3);
    for (const std::size_t at : lost) {
      world.kill(at);
      if (at != 0) {
        world.lose_log(at);
      }
      world.start_after(at, ms(500));
    }

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(30)));
  });
}

TEST_CASE("cluster/membership: a cluster with stored logs survives the restart of all nodes") {
  under_seeds({.has_stored_logs = true}, [](membership_world& world) {
    const std::uint64_t cluster_id = world.core(0).cluster_id();
    for (std::size_t at = 0; at < world.size(); ++at) {
      world.kill(at);
      world.start_after(at, ms(static_cast<std::int64_t>(world.pick(3000))));
    }

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(15)));
    CHECK(world.core(0).cluster_id() == cluster_id);
  });
}

TEST_CASE("cluster/membership: restarted nodes continue the request numbers of their stored logs") {
  under_seeds({.nodes = 3, .has_stored_logs = true}, [](membership_world& world) {
    for (std::uint64_t token = 1; token <= 200; ++token) {
      for (std::size_t at = 0; at < world.size(); ++at) {
        world.send_event(at, change_requested{token, withdraw{"phase"}});
      }
    }
    world.run(duration::seconds(10));
    for (std::size_t at = 0; at < world.size(); ++at) {
      world.kill(at);
      world.start_after(at, ms(500));
    }

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(15)));
  });
}

TEST_CASE(
    "cluster/membership: a founder that was removed while it was down joins with its old log") {
  under_seeds({.founders = 1, .has_stored_logs = true}, [](membership_world& world) {
    world.kill(0);
    REQUIRE(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
    world.start(0);

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
  });
}

TEST_CASE("cluster/membership: a member joins again after it cannot read an entry of the log") {
  under_seeds({}, [](membership_world& world) {
    const std::size_t at = world.pick(5);
    const member_id earlier = world.core(at).self();
    const std::vector<std::byte> unreadable(3, std::byte{0xFF});
    world.send_event(at, committed{world.core(at).state()->get().index + 1, unreadable});
    REQUIRE(world.endings().size() == 1);
    CHECK(world.endings()[0].reason == end_reason::corrupt);
    CHECK_FALSE(world.runs(at));

    CHECK(world.runs_until([&] { return world.is_whole(); }, duration::seconds(10)));
    CHECK(world.core(at).self() > earlier);
  });
}

TEST_CASE("cluster/membership: records reach all members") {
  under_seeds({}, [](membership_world& world) {
    world.send_event(3, record_written{"zone", "north"});
    world.run(duration::seconds(3));

    for (std::size_t at = 0; at < world.size(); ++at) {
      const std::string* const zone = world.core(at).records().find(world.core(3).self(), "zone");
      REQUIRE(zone != nullptr);
      CHECK(*zone == "north");
    }
  });
}

TEST_CASE("cluster/membership: a barrier releases all parties") {
  under_seeds({}, [](membership_world& world) {
    world.send_event(1, change_requested{7, arrive{"phase", 2}});
    world.run(duration::seconds(1));
    CHECK(world.core(4).state()->is_waiting(world.core(1).self(), "phase"));

    world.send_event(2, change_requested{7, arrive{"phase", 2}});
    world.run(duration::seconds(1));
    CHECK_FALSE(world.core(1).state()->is_waiting(world.core(1).self(), "phase"));
  });
}

TEST_CASE("cluster/membership: a peer cannot speak for a founder") {
  const node_incarnation caller{.address = "caller:1", .incarnation = 1, .log_id = 9};
  membership founder({.self = {.address = "two:1", .incarnation = 1, .log_id = 2},
                      .seed_nodes = {"one:1", "two:1"}},
                     duration());
  const formation_message forged{
      .node = {.address = "one:1", .incarnation = UINT64_MAX, .log_id = 1},
      .seed_nodes = {"one:1", "two:1", "invented:1"}};

  founder.step(duration(), membership_message{caller, "two:1", 0, forged});

  CHECK(founder.missing_founders() == std::vector<std::string>{"one:1"});
}

TEST_CASE("cluster/membership: a member that is in another cluster does not keep a lost one") {
  support::stepped_member first;
  (void)first.join();
  (void)first.step(log_changed{.term = 1, .voters = {2}});
  (void)first.step(incarnation_met{{"node2:1", 2, 4}});  // the only voter has a new log
  for (int each = 0; each < 30; ++each) {
    REQUIRE_FALSE(first.step(tick{}).ended);
  }

  bool has_ended = false;
  for (int each = 0; each < 5 && !has_ended; ++each) {
    has_ended = first.receive(3, introduction{.cluster_id = 8}).ended.has_value();
  }

  CHECK(has_ended);
}

}  // namespace
