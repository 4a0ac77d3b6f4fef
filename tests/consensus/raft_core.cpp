// Raft cores in a simulated world: what a cluster promises without faults, and with single ones.
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/raft_world.hpp"

namespace {

using casty::duration;
using casty::consensus::outcome;
using support::raft_world;

constexpr duration settled = duration::seconds(4);

std::uint64_t other_than(std::uint64_t leader) { return leader == 1 ? 2 : 1; }

TEST_CASE(
    "consensus/raft_core: three voters elect one leader, and apply what a follower proposes") {
  raft_world world(1, 3, 3);
  world.run(settled);
  const std::uint64_t leader = world.acting_leader();
  REQUIRE(leader != 0);

  const std::uint64_t request = world.propose(other_than(leader));
  world.run(duration::milliseconds(100));

  CHECK(world.outcome_of(request) == outcome::applied);
}

TEST_CASE("consensus/raft_core: a single voter leads alone") {
  raft_world world(1, 1, 1);
  world.run(settled);
  const std::uint64_t request = world.propose(1);
  world.run(duration::milliseconds(100));

  CHECK(world.outcome_of(request) == outcome::applied);
}

TEST_CASE("consensus/raft_core: a crashed leader is replaced within two election timeouts") {
  raft_world world(1, 3, 3);
  world.run(settled);
  const std::uint64_t first = world.acting_leader();
  world.crash(first);
  world.run(duration::seconds(3));

  CHECK(world.acting_leader() != 0);
  CHECK(world.acting_leader() != first);
}

TEST_CASE("consensus/raft_core: a leader that resigns is replaced at once") {
  raft_world world(1, 3, 3);
  world.run(settled);
  const std::uint64_t first = world.acting_leader();
  world.resign(first);
  world.run(duration::milliseconds(100));

  CHECK(world.acting_leader() != 0);
  CHECK(world.acting_leader() != first);
}

TEST_CASE("consensus/raft_core: a command to a leader that resigns ends before its timeout") {
  raft_world world(1, 3, 3);
  world.run(settled);
  const std::uint64_t first = world.acting_leader();

  world.resign(first);
  const std::uint64_t one = world.propose((first % 3) + 1);
  const std::uint64_t other = world.propose(((first + 1) % 3) + 1);
  world.run(duration::milliseconds(100));

  CHECK(world.outcome_of(one).has_value());
  CHECK(world.outcome_of(other).has_value());
}

TEST_CASE("consensus/raft_core: without a majority nothing is applied") {
  raft_world world(1, 3, 3);
  world.run(settled);
  const std::uint64_t leader = world.acting_leader();
  world.cut(leader);
  const std::uint64_t request = world.propose(leader);
  world.run(settled);

  CHECK(world.outcome_of(request) == outcome::unknown);
  CHECK_FALSE(world.is_committed(request));
  CHECK(world.acting_leader() != leader);
}

TEST_CASE("consensus/raft_core: members become voters, one by one") {
  raft_world world(1, 5, 1);
  world.run(duration::seconds(20));

  CHECK(world.core(1).log().voters().size() == 5);
  CHECK(world.core(5).log().voters().size() == 5);
}

TEST_CASE("consensus/raft_core: a member that lags behind the snapshot receives it") {
  raft_world world(1, 3, 3);
  world.run(settled);
  const std::uint64_t leader = world.acting_leader();
  const std::uint64_t lagging = other_than(leader);
  world.crash(lagging);
  for (int each = 0; each < 1500; ++each) {
    (void)world.propose(leader);
    world.run(duration::milliseconds(2));
  }
  world.save_snapshot(leader);
  world.restart(lagging);
  world.run(settled);

  CHECK(world.core(lagging).committed() == world.core(leader).committed());
}

// Howard & Abraham 2020, "Raft does not guarantee liveness in the face of network faults".
TEST_CASE("consensus/raft_core: a leader stays if three of five voters are fully connected") {
  const std::vector<std::pair<std::uint64_t, std::uint64_t>> other_links{
      {1, 4}, {2, 4}, {3, 4}, {1, 5}, {2, 5}, {3, 5}, {4, 5}};
  for (unsigned broken = 0; broken < 1U << other_links.size(); ++broken) {
    CAPTURE(broken);
    raft_world world(broken, 5, 5);
    world.run(settled);
    for (std::size_t link = 0; link < other_links.size(); ++link) {
      if ((broken >> link & 1U) != 0) {
        world.cut(other_links[link].first, other_links[link].second);
      }
    }
    world.run(duration::seconds(10));
    const std::uint64_t leader = world.acting_leader();
    REQUIRE(leader != 0);
    const std::uint64_t term = world.core(leader).current_leadership().term;
    world.run(duration::seconds(30));

    CHECK(world.acting_leader() == leader);
    CHECK(world.core(leader).current_leadership().term == term);
  }
}

}  // namespace
