#include "consensus/raft_driver.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "consensus/agreed_log_conformance.hpp"
#include "consensus/raft_codec.hpp"
#include "support/raft_cluster.hpp"

namespace {

using namespace casty::consensus;
using casty::duration;
using support::raft_cluster;

constexpr duration settled = duration::seconds(4);

// Members whose states only sum up commands.
struct cluster {
  explicit cluster(std::size_t members, std::size_t voters = 1, std::size_t state_bytes = 0)
      : first(with_padding(state_bytes)), world(1, members, first, {.voters = voters}) {
    for (std::size_t id = 0; id < members; ++id) {
      states.push_back(std::make_unique<support::summing_state>(history));
      world.start(id, *states.back());
    }
  }

  [[nodiscard]] shared_bytes with_padding(std::size_t bytes) {
    std::vector<std::byte> state = *support::summing_state(history).encode();
    state.resize(state.size() + bytes);
    return std::make_shared<const std::vector<std::byte>>(std::move(state));
  }
  void run(duration span) {
    world.run(span, [] {});
  }
  // Returns the outcome, if it is known after `span`.
  std::optional<outcome> propose(std::size_t member, shared_bytes command,
                                 duration span = settled) {
    std::optional<outcome> known;
    world.log(member).propose(std::move(command), std::nullopt,
                              [&](outcome result) { known = result; });
    run(span);
    return known;
  }
  [[nodiscard]] std::size_t leader() {
    for (std::size_t id = 0; id < states.size(); ++id) {
      if (world.log(id).current_leadership().acts_until > world.now(id)) {
        return id;
      }
    }
    FAIL("there is no leader");
    return 0;
  }

  support::log_history history;
  shared_bytes first;
  std::vector<std::unique_ptr<support::summing_state>> states;
  raft_cluster world;
};

const shared_bytes command = support::test_command{1, 1, 0}.encode();

TEST_CASE("consensus/raft_driver: the first founder leads at once") {
  cluster of_three(3, 3);
  of_three.run(duration::milliseconds(100));

  CHECK(of_three.leader() == 0);
  CHECK(of_three.states[0]->term() == 1);
}

TEST_CASE("consensus/raft_driver: a learner proposes through the leader") {
  cluster of_two(2);

  CHECK(of_two.propose(1, command) == outcome::applied);
  CHECK(of_two.states[1]->has_applied(1, 1));
}

TEST_CASE("consensus/raft_driver: a new member receives a large state on the bulk lane") {
  constexpr std::size_t state_bytes = 3 * 1024 * 1024;
  cluster of_two(2, 1, state_bytes);
  of_two.run(settled);

  CHECK(of_two.states[1]->index() == of_two.states[0]->index());
  CHECK(of_two.world.bulk_bytes() > state_bytes);
  CHECK(of_two.world.bulk_bytes() < 2 * state_bytes);
}

TEST_CASE("consensus/raft_driver: refuses what exceeds its limits") {
  cluster alone(1);
  const auto sized = [](std::size_t bytes) {
    return std::make_shared<const std::vector<std::byte>>(bytes);
  };
  CHECK(alone.propose(0, sized(64 * 1024 + 1)) == outcome::refused);
  CHECK_THROWS_AS(alone.world.log(0).save_snapshot(2, sized(32 * 1024 * 1024 + 1)), casty::error);

  // 64 are open, and 1,024 wait.
  unsigned refused = 0;
  for (int count = 0; count < 1100; ++count) {
    alone.world.log(0).propose(command, std::nullopt, [&](outcome result) {
      refused += result == outcome::refused ? 1 : 0;
    });
  }
  CHECK(refused == 1100 - 64 - 1024);
  alone.run(settled);
  CHECK(refused == 1100 - 64 - 1024);
}

TEST_CASE(
    "consensus/raft_driver: after the loss of its log, it reports that and refuses commands") {
  cluster alone(1);
  alone.run(settled);
  alone.world.set_faults({.failed_writes = 1});

  CHECK(alone.propose(0, command) == outcome::unknown);
  CHECK(alone.states[0]->has_failed());
  CHECK(alone.propose(0, command) == outcome::refused);
  CHECK(alone.world.log(0).current_leadership().leader == 0);
}

TEST_CASE("consensus/raft_driver: of several lists of members within one event, the last counts") {
  cluster of_three(3, 3);
  of_three.run(settled);
  agreed_log& log = of_three.world.log(of_three.leader());
  log.propose(command, std::nullopt, [&](outcome) {
    log.set_members({{2}, {3}});
    log.set_members({{1}, {2}, {3}});
  });
  of_three.run(settled);

  CHECK(of_three.states[0]->has_applied(1, 1));
  CHECK(of_three.states[0]->term() == 1);
}

TEST_CASE("consensus/raft_driver: a learner notices that the leader has left") {
  cluster of_two(2);
  of_two.run(settled);
  CHECK(of_two.world.log(1).current_leadership().leader != 0);
  of_two.world.crash(0);
  of_two.run(settled);
  CHECK(of_two.world.log(1).current_leadership().leader == 0);
}

TEST_CASE("consensus/raft_driver: refuses bytes that are not a message, and ignores other logs") {
  cluster alone(1);
  alone.run(settled);
  const std::uint64_t term = alone.world.log(0).current_leadership().term;
  const log_id self = alone.world.log(0).current_leadership().leader;
  const auto receive = [&](std::uint64_t cluster_id, log_id to) {
    casty::wire::byte_buffer bytes;
    write_message(bytes, cluster_id, {99, to, term + 1, append_reply{false, 0, {}}});
    alone.world.receive(0, bytes.view());
    return alone.world.log(0).current_leadership().term;
  };
  const std::vector<std::byte> garbage(100, std::byte{0xA5});

  CHECK_THROWS_AS(alone.world.receive(0, garbage), casty::error);
  CHECK(receive(raft_cluster::cluster_id + 1, self) == term);
  CHECK(receive(raft_cluster::cluster_id, self + 1) == term);
  CHECK(receive(raft_cluster::cluster_id, self) == term + 1);
}

TEST_CASE("consensus/raft_driver: a leader with a slow disk resigns") {
  for (const duration delay : {duration::milliseconds(1500), duration::seconds(100)}) {
    cluster of_three(3, 3);
    of_three.run(settled);
    of_three.world.delay_disk(0, delay);

    CHECK(of_three.propose(0, command) == outcome::applied);

    CHECK(of_three.leader() != 0);
  }
}

}  // namespace
