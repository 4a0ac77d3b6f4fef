// The fault scenarios of a cluster with sharded entities, each as a family of runs: see
// `seed_range`. -sc="9:*" selects a scenario.
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/seed_range.hpp"
#include "support/shard_faults.hpp"

namespace {

using casty::duration;
using support::shard_habits;
using support::shard_world;

// Entities reply again within this time.
constexpr duration failover_max = duration::seconds(10);
// A cut-off member stops after 3.6 s at the latest. Its clock may be 2 % slow.
constexpr duration lease_max = duration::milliseconds(3700);
constexpr duration member_heartbeat = duration::milliseconds(500);

constexpr const char* served_throughout = "the other members serve during the whole failover";

void require(bool is_kept, const char* broken) { shard_world::require(is_kept, broken); }

void require_replies(shard_world& world) {
  require(world.has_replies(failover_max), "an entity does not reply in time");
}

// A process ends, or its machine loses power.
void kill(shard_world& world, std::size_t at) {
  world.members.pick(2) == 0 ? world.members.kill(at) : world.members.kill_process(at);
}

void kill_member(shard_world& world) {
  const std::size_t leader = world.members.leader().value();
  support::stop_in_hand_off(world);
  kill(world, (leader + 1 + world.members.pick(4)) % 5);
  require_replies(world);
}

// Repeated elections can outlast the member leases.
bool has_lapsed_lease(shard_world& world) {
  for (std::size_t at = 0; at < world.members.size(); ++at) {
    if (world.members.runs(at) && !world.members.may_act(at)) {
      return true;
    }
  }
  return world.members.checks().seen().contains("a lapsed lease is renewed");
}

void kill_leader(shard_world& world) {
  const std::size_t leader = world.members.leader().value();
  const std::set<std::uint32_t> own = world.entities_of(leader);
  const casty::cluster::member_id killed = world.members.core(leader).self();
  const std::vector<casty::cluster::shard_row> before = world.rows();
  const duration deadline = world.members.now() + failover_max;
  kill(world, leader);
  for (int step = 0; step < 10; ++step) {
    require(world.has_replies(duration::milliseconds(400), own),
            "shards of other members do not serve while there is no leader");
  }
  while (!world.members.is_whole() || !world.is_balanced()) {
    require(world.members.now() < deadline, "the shards of the leader get no owners in time");
    require(world.has_replies(duration::milliseconds(400), own) || has_lapsed_lease(world),
            "shards of other members do not serve during the failover");
  }
  world.checks.count(served_throughout, !has_lapsed_lease(world));
  const std::vector<casty::cluster::shard_row> after = world.rows();
  for (std::size_t shard = 0; shard < before.size(); ++shard) {
    require(before[shard].owner == killed || after.at(shard) == before[shard],
            "a shard of another member gets a new owner or epoch");
  }
  require(world.has_replies(deadline - world.members.now()), "an entity does not reply in time");
}

void kill_leader_in_hand_off(shard_world& world) {
  // The hand-off may have ended when `stop_in_hand_off` returns.
  for (int tries = 0; tries < 200 && !world.is_handing_off(); ++tries) {
    support::stop_in_hand_off(world);
  }
  kill(world, world.members.leader().value());
  require(world.checks.seen().contains("the leader is killed during a hand-off"),
          "no hand-off is open when the leader is killed");
  require_replies(world);
}

void divide_three_two(shard_world& world) {
  const std::size_t member = world.members.pick(5);
  const std::size_t other = (member + 1 + world.members.pick(4)) % 5;
  support::stop_in_hand_off(world);
  world.members.divide({member, other});
  world.members.run(lease_max);
  require(!world.members.may_act(member) && !world.members.may_act(other), "the minority goes on");
  require(world.has_replies(failover_max - lease_max), "an entity does not reply in time");
}

void cut_link(shard_world& world) {
  const std::size_t member = world.members.pick(5);
  support::stop_in_hand_off(world);
  world.members.cut(member, (member + 1 + world.members.pick(4)) % 5);
  support::move_shards(world, duration::seconds(5));
  world.members.run(support::up_to(world.members, 15'000));
  require(world.members.endings().size() <= 1, "one broken link removes several members");
}

void pause_owner(shard_world& world) {
  const std::size_t paused = world.members.pick(5);
  support::stop_in_hand_off(world);
  world.habits.head_start = support::up_to(world.members, 30);
  world.members.pause(paused, duration::seconds(30));
  require_replies(world);
  world.members.run(world.members.paused_until(paused) - world.members.now());
  const std::vector<casty::cluster::ending>& endings = world.members.endings();
  const auto has_ended = [&] {
    require(!world.members.may_act(paused), "a paused member acts when it continues");
    return !world.members.runs(paused);
  };
  require(world.members.runs_until(has_ended, member_heartbeat, duration::milliseconds(1)) &&
              endings.back().reason == casty::cluster::end_reason::removed,
          "a paused member does not notice its removal within one member heartbeat");
}

void restart_at_once(shard_world& world) {
  const std::size_t restarted = world.members.pick(5);
  support::stop_in_hand_off(world);
  world.members.kill(restarted);
  world.members.start(restarted);
  require_replies(world);
}

void restart_all(shard_world& world) {
  support::stop_in_hand_off(world);
  for (std::size_t at = 0; at < world.members.size(); ++at) {
    world.members.kill(at);
    world.members.start_after(at, support::up_to(world.members, 5000));
  }
}

// Entities that do not stop in time, and owners that are paused while they write.
void let_two_write(shard_world& world) {
  for (int step = 0; step < 4; ++step) {
    support::move_shards(world, duration::milliseconds(500));
    world.members.pause(world.members.pick(5), support::up_to(world.members, 8000));
    world.members.run(support::up_to(world.members, 4000));
  }
}

void settle(shard_world& world) {
  require(world.members.runs_until([&] { return world.members.is_whole() && world.is_balanced(); },
                                   duration::seconds(60), duration::milliseconds(100)),
          "the shards are not spread evenly");
}

// Updates some or all of the nodes, one after the other, and then restores their version.
void update_and_roll_back(shard_world& world) {
  const std::size_t updated = 1 + world.members.pick(5);
  for (const char* version : {"2", ""}) {
    world.members.set_version(version);
    for (std::size_t at = 0; at < updated; ++at) {
      world.leave(at);
      require(world.members.runs_until([&] { return world.process_at(at) == nullptr; },
                                       duration::seconds(30)),
              "a member does not leave");
      world.members.start(at);
      settle(world);
    }
  }
  require(world.checks.failed_asks() == 0, "an ask fails because of a rolling update");
  require(world.checks.dead_letters() == 0, "a rolling update loses messages");
}

void grow_and_shrink(shard_world& world) {
  for (std::size_t at = 5; at < world.members.size(); ++at) {
    world.members.start_after(at, support::up_to(world.members, 3000));
  }
  world.members.run(duration::seconds(3));
  settle(world);
  for (std::size_t at = 5; at < world.members.size(); ++at) {
    world.leave(at);
    world.members.run(support::up_to(world.members, 200));
  }
  settle(world);
  require(world.checks.releases <= 3 * world.habits.shards, "shards move too often");
  require(world.checks.failed_asks() == 0, "an ask fails because of a planned change");
  require(world.checks.dead_letters() == 0, "a planned change loses messages");
}

void fail_entity(shard_world& world) {
  world.poisoned = static_cast<std::uint32_t>(world.members.pick(world.habits.entities));
  support::move_shards(world, duration::seconds(2));
  world.members.run(duration::seconds(6));
  // A hand-off that waits for it delays the others for at most 5 s.
  require(world.has_replies(duration::seconds(6), {world.poisoned}),
          "an entity that fails affects others");
}

void send_to_lost_shards(shard_world& world) {
  const std::size_t cut = world.members.pick(5);
  const std::set<std::uint32_t> own = world.entities_of(cut);
  world.members.isolate(cut);
  world.members.run(lease_max);
  for (int count = 0; count < 100'000 && !own.empty(); ++count) {
    world.process_at(cut)->send(*own.begin(), false);
  }
  world.members.run(duration::milliseconds(10));
  require(world.checks.open_messages() < 12'000, "too many messages wait for an owner");
}

void passivate_often(shard_world& world) { support::move_shards(world, duration::seconds(3)); }

void kill_majority(shard_world& world) {
  std::vector<std::size_t> killed;
  while (killed.size() < 3) {
    const std::size_t at = world.members.pick(5);
    if (world.members.runs(at)) {
      world.members.kill(at);
      killed.push_back(at);
    }
  }
  world.members.run(lease_max);
  const std::size_t written = world.checks.written();
  world.members.run(support::up_to(world.members, 10'000));
  require(world.checks.written() == written, "a minority writes events");
  world.members.start(killed[0]);
  world.members.start(killed[1]);
  // The third node stays away. Its failover begins when the others have elected a leader.
  require(world.has_replies(duration::seconds(5) + failover_max),
          "an entity does not reply when a majority has returned");
}

struct scenario {
  const char* name;  // begins with its number
  void (*faults)(shard_world&);
  shard_habits habits = {};
  support::membership_world::options nodes = {.has_skewed_clocks = true};
  const char* sometimes = nullptr;  // a state that some seed must reach
};

const support::membership_world::options with_logs{.has_skewed_clocks = true,
                                                   .has_stored_logs = true};

const std::vector<scenario> scenarios{
    {"1: a member is killed", kill_member},
    {.name = "2: the leader is killed", .faults = kill_leader, .sometimes = served_throughout},
    {"3: the leader is killed during a hand-off", kill_leader_in_hand_off},
    {"4: a partition 3/2", divide_three_two},
    {"7: one link breaks", cut_link},
    {"9: a member is paused for 30 s", pause_owner},
    {"12: a node restarts at once", restart_at_once},
    {"13: all nodes restart", restart_all},
    {"13: all nodes restart with their logs", restart_all, {}, with_logs},
    {.name = "20: two incarnations of an entity write",
     .faults = let_two_write,
     .habits = {.slow = 0.01, .relays = 0.05},
     .sometimes = "a journal refuses a former owner"},
    {"23: the cluster grows to 20 nodes, and shrinks again",
     grow_and_shrink,
     {.shards = 40, .entities = 40, .send_interval = duration::milliseconds(50)},
     {.nodes = 20, .has_skewed_clocks = true}},
    {"30: a rolling update, and its rollback",
     update_and_roll_back,
     {.send_interval = duration::milliseconds(50)}},
    {"31: an entity fails at each start", fail_entity},
    {"32: many messages for shards without owner", send_to_lost_shards},
    {"33: messages arrive while entities are passivated",
     passivate_often,
     {.send_interval = duration::milliseconds(4),
      .passivate_after = duration::milliseconds(3),
      .relays = 0.05,
      .ends = 0.01,
      .refuses = 0.2}},
    {"35: three of five nodes are killed", kill_majority, {}, with_logs},
};

// Counts the runs that reach the `sometimes` state of the scenario.
void run(const scenario& chosen, std::uint64_t seed, std::map<std::string, unsigned>& reached) {
  shard_habits habits = chosen.habits;
  habits.remembers = seed % 2 == 0;
  shard_world world(seed, chosen.nodes, habits);
  world.start();
  chosen.faults(world);
  // Nodes that have left stay away.
  chosen.faults == grow_and_shrink ? world.check_progress() : world.check_recovery();
  if (chosen.sometimes != nullptr) {
    reached[chosen.sometimes] += world.checks.seen().contains(chosen.sometimes) ? 1U : 0U;
  }
}

TEST_CASE("sharding/shard: keeps its promises in each fault scenario, and recovers") {
  std::map<std::string, unsigned> reached;
  support::run_scenarios(
      scenarios, [&](const scenario& chosen, std::uint64_t seed) { run(chosen, seed, reached); });

  if (!support::chosen_seeds().is_long()) {
    return;  // some states are rare
  }
  for (const auto& each : reached) {
    CAPTURE(each.first);
    CHECK(each.second > 0);
  }
}

}  // namespace
