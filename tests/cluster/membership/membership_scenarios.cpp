// The fault scenarios of a cluster, each as a family of runs: see `seed_range`. -sc="8:*" selects a
// scenario.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/membership_faults.hpp"
#include "support/seed_range.hpp"

namespace {

using casty::duration;
using support::membership_world;

// Entities reply again within 10 s. Of these, 2 s are for reading their events.
constexpr duration failover_max = duration::seconds(8);
// A cut-off member stops after 3.6 s at the latest. Its clock may be 2 % slow.
constexpr duration lease_max = duration::milliseconds(3700);

void require(bool is_kept, const char* broken) {
  support::membership_checks::require(is_kept, broken);
}

void require_whole(membership_world& world, duration most, const char* broken) {
  require(world.runs_until([&] { return world.is_whole(); }, most), broken);
}

std::size_t other_than(membership_world& world, std::initializer_list<std::size_t> excluded) {
  while (true) {
    const std::size_t at = world.pick(world.size());
    if (std::ranges::find(excluded, at) == excluded.end()) {
      return at;
    }
  }
}

// The members that the leader knows, with their reachability.
std::vector<std::pair<casty::cluster::member_id, bool>> view(const membership_world& world) {
  std::vector<std::pair<casty::cluster::member_id, bool>> members;
  if (const auto leader = world.leader()) {
    for (const auto& [id, each] : world.core(*leader).state()->members()) {
      members.emplace_back(id, each.is_reachable);
    }
  }
  return members;
}

void require_settled(membership_world& world) {
  const auto settled = view(world);
  require(!settled.empty(), "there is no leader");
  for (int second = 0; second < 30; ++second) {
    world.run(duration::seconds(1));
    require(view(world) == settled, "the membership goes on changing");
  }
}

void kill_member(membership_world& world) {
  const std::size_t killed = other_than(world, {world.leader().value()});
  world.pick(2) == 0 ? world.kill(killed) : world.kill_process(killed);
  require_whole(world, failover_max, "a killed member is not removed in time");
}

void kill_leader(membership_world& world) {
  const std::size_t killed = world.leader().value();
  world.pick(2) == 0 ? world.kill(killed) : world.kill_process(killed);
  require_whole(world, failover_max, "a killed leader is not removed in time");
}

void divide_three_two(membership_world& world) {
  const std::size_t member = world.pick(5);
  const std::size_t other = other_than(world, {member});
  const std::size_t third = other_than(world, {member, other});
  const auto ids = std::pair(world.core(member).self(), world.core(other).self());
  world.divide({member, other});
  world.run(lease_max);
  require(!world.may_act(member) && !world.may_act(other), "the minority goes on");
  require(world.runs_until([&] { return world.core(third).state()->members().size() == 3; },
                           failover_max),
          "the majority does not remove the minority");
  require(world.core(member).state()->members().size() == 5, "a minority removes members");

  world.heal();
  require_whole(world, duration::seconds(10), "the minority does not return");
  require(world.core(member).self() > ids.first && world.core(other).self() > ids.second,
          "a removed member returns without a new id");
}

void divide_two_two_one(membership_world& world) {
  const std::size_t single = world.pick(5);
  const std::size_t member = other_than(world, {single});
  world.divide({single});
  world.divide({member, other_than(world, {single, member})});
  world.run(lease_max);
  world.run(support::up_to(world, 20'000));
  for (std::size_t at = 0; at < world.size(); ++at) {
    require(!world.may_act(at), "a minority goes on");
  }
  require(world.endings().empty(), "a minority removes members");
}

void divide_two_two(membership_world& world) {
  const std::size_t member = world.pick(4);
  const std::set<std::size_t> side{member, other_than(world, {member})};
  world.divide(side);
  world.run(failover_max);
  bool acts = false;
  bool others_act = false;
  for (std::size_t at = 0; at < world.size(); ++at) {
    (side.contains(at) ? acts : others_act) |= world.may_act(at);
  }
  require(acts != others_act, "not exactly one side goes on");
}

void cut_one_way(membership_world& world) {
  const std::size_t cut = world.pick(5);
  const std::uint64_t kind = world.pick(3);
  const std::size_t only = other_than(world, {cut});
  for (std::size_t other = 0; other < world.size(); ++other) {
    if (other != cut && (kind != 0 || other == only)) {
      kind == 2 ? world.cut_one_way(other, cut) : world.cut_one_way(cut, other);
    }
  }
  world.run(failover_max + failover_max);
  require_settled(world);
}

void cut_link(membership_world& world) {
  const std::size_t member = world.pick(5);
  world.cut(member, other_than(world, {member}));
  world.run(duration::seconds(60));
  require(world.endings().size() <= 1, "one broken link removes several members");
}

void flap_link(membership_world& world) {
  const std::size_t member = world.pick(5);
  const std::size_t other = other_than(world, {member});
  for (const duration end = world.now() + duration::seconds(300); world.now() < end;) {
    world.cut(member, other);
    world.run(duration::seconds(1) + support::up_to(world, 1000));
    world.heal();
    world.run(duration::seconds(1) + support::up_to(world, 1000));
  }
  require(world.endings().empty(), "a link that breaks for a short time removes members");
}

void pause_member(membership_world& world) {
  const std::size_t paused = world.pick(5);
  const casty::cluster::member_id earlier = world.core(paused).self();
  world.pause(paused, duration::seconds(30));
  world.run(duration::seconds(30));
  require(!world.may_act(paused), "a paused member acts when it continues");
  require_whole(world, duration::seconds(10), "a paused member does not return");
  require(world.core(paused).self() > earlier, "a paused member was not removed");
}

void pause_all(membership_world& world) {
  for (std::size_t at = 0; at < world.size(); ++at) {
    world.pause(at, duration::seconds(60));
  }
  world.run(duration::seconds(80));
  require(world.endings().empty() && world.is_whole(), "a pause of all nodes removes members");
}

void restart_at_once(membership_world& world) {
  const std::size_t restarted = world.pick(5);
  const casty::cluster::member_id earlier = world.core(restarted).self();
  world.kill(restarted);
  world.start(restarted);
  require_whole(world, failover_max, "a restarted node does not join");
  require(world.core(restarted).self() > earlier, "a restarted node is not a new member");
}

void restart_all(membership_world& world) {
  for (std::size_t at = 0; at < world.size(); ++at) {
    world.kill(at);
    world.start_after(at, support::up_to(world, 5000));
  }
  require_whole(world, duration::seconds(30), "restarted nodes form no cluster");
}

void restart_all_with_logs(membership_world& world) {
  const std::uint64_t cluster_id = world.core(0).cluster_id();
  restart_all(world);
  require(world.core(0).cluster_id() == cluster_id, "the stored cluster does not continue");
}

void start_divided(membership_world& world) {
  world.divide({0, 3});
  for (std::size_t at = 0; at < world.size(); ++at) {
    world.start_after(at, support::up_to(world, 100));
  }
  world.run(duration::seconds(5) + support::up_to(world, 20'000));
  for (std::size_t at = 0; at < world.size(); ++at) {
    require(world.core(at).cluster_id() == 0, "a cluster forms on one side of a partition");
  }
  world.heal();
  require_whole(world, duration::seconds(5), "no cluster forms after a partition");
}

// A disk that needs 1 s for each write, and a link with 100 kbit/s.
void slow_down(membership_world& world) {
  const std::size_t slow = world.pick(5);
  world.checks().allow_unreachable(std::set{membership_world::address(slow)});
  world.slow_down(slow, {.bytes_per_second = 12'500, .write_time = duration::seconds(1)});
  world.run(duration::seconds(10));
  for (const std::string barrier : {"first", "second", "third"}) {
    const std::size_t member = other_than(world, {slow});
    const std::size_t other = other_than(world, {slow, member});
    world.send_event(member,
                     casty::cluster::change_requested{1, casty::cluster::arrive{barrier, 2}});
    world.run(duration::seconds(5));
    require(world.core(other).state()->is_waiting(world.core(member).self(), barrier),
            "a slow member keeps the others from working");
    world.send_event(other,
                     casty::cluster::change_requested{1, casty::cluster::arrive{barrier, 2}});
    world.run(duration::seconds(5));
    require(!world.core(member).state()->is_waiting(world.core(member).self(), barrier),
            "a slow member keeps the others from working");
  }
  world.slow_down(slow, {});
  world.run(duration::seconds(10));
  world.checks().allow_unreachable({});
}

void lose_packets(membership_world& world) {
  world.set_faults({.lost = 0.1,
                    .delay_min = duration::milliseconds(50),
                    .delay_max = duration::milliseconds(150)});
  world.run(duration::seconds(300));
  require(world.endings().empty(), "lost packets remove a member");
}

// The machine is gone, and nobody closes its connections.
void leave_connections_open(membership_world& world) {
  const std::size_t gone = other_than(world, {world.leader().value()});
  world.kill(gone);
  const auto is_noticed = [&] {
    const auto* const member =
        world.core(*world.leader()).state()->find_address(membership_world::address(gone));
    return member == nullptr || !member->is_reachable;
  };
  require(world.runs_until(is_noticed, duration::milliseconds(4200)),
          "a silent member is not noticed in time");
}

// All clocks run at another speed, within 2 % of true time.
void let_clocks_drift(membership_world& world) {
  world.run(duration::seconds(300));
  require(world.endings().empty() && world.is_whole(), "clocks that drift remove members");
  kill_leader(world);
}

// Its commands wait, and each is applied once.
void send_while_cut_off(membership_world& world) {
  constexpr int commands = 500;
  const std::size_t cut = other_than(world, {world.leader().value()});
  const std::size_t other = other_than(world, {cut});
  world.isolate(cut);
  for (int count = 0; count < commands; ++count) {
    world.send_event(
        cut, casty::cluster::change_requested{1, casty::cluster::arrive{std::to_string(count), 2}});
  }
  world.run(support::up_to(world, 2000));
  world.heal();
  world.run(duration::seconds(10));
  const casty::cluster::member_id id = world.core(cut).self();
  for (int count = 0; count < commands; ++count) {
    require(world.core(other).state()->is_waiting(id, std::to_string(count)),
            "a command of a member that was cut off is lost");
  }
}

void return_with_old_log(membership_world& world) {
  const std::size_t removed = world.pick(5);
  const casty::cluster::member_id earlier = world.core(removed).self();
  world.kill(removed);
  require_whole(world, failover_max, "a killed member is not removed in time");
  world.start(removed);
  require_whole(world, duration::seconds(10), "a removed member does not return");
  require(world.core(removed).self() > earlier, "a removed member returns without a new id");
}

void kill_majority(membership_world& world) {
  std::vector<std::size_t> killed;
  while (killed.size() < 3) {
    const std::size_t at = world.pick(5);
    if (world.runs(at)) {
      world.kill(at);
      killed.push_back(at);
    }
  }
  world.run(lease_max);
  world.run(support::up_to(world, 20'000));
  for (std::size_t at = 0; at < world.size(); ++at) {
    require(!world.may_act(at), "a minority goes on");
  }
  world.start(killed[0]);
  world.start(killed[1]);
  require_whole(world, duration::seconds(15), "two returning members do not end the wait");
}

struct scenario {
  const char* name;  // begins with its number
  void (*faults)(membership_world&);
  membership_world::options options = {.has_skewed_clocks = true};
  bool is_whole_before = true;
};

const std::vector<scenario> scenarios{
    {"1: a member is killed", kill_member},
    {"2: the leader is killed", kill_leader},
    {"4: a partition 3/2", divide_three_two},
    {"5: a partition 2/2/1", divide_two_two_one},
    {"5: a partition 2/2", divide_two_two, {.nodes = 4, .has_skewed_clocks = true}},
    {"6: links break in one direction", cut_one_way},
    {"7: one link breaks", cut_link},
    {"8: one link breaks again and again", flap_link},
    {"9: a member is paused for 30 s", pause_member},
    {"11: all nodes are paused for 60 s", pause_all},
    {"12: a node restarts at once", restart_at_once},
    {"13: all nodes restart", restart_all},
    {"13: all nodes restart with their logs",
     restart_all_with_logs,
     {.has_skewed_clocks = true, .has_stored_logs = true}},
    {"14: founders start on two sides of a partition",
     start_divided,
     {.has_skewed_clocks = true},
     false},
    {"15: a node is slow", slow_down},
    {"16: packets are lost and late", lose_packets},
    {"17: connections stay half open", leave_connections_open},
    {"29: clocks drift", let_clocks_drift},
    {"32: a member that is cut off sends commands", send_while_cut_off},
    {"34: a removed node returns with its old log",
     return_with_old_log,
     {.has_skewed_clocks = true, .has_stored_logs = true}},
    {"35: three of five nodes are killed",
     kill_majority,
     {.has_skewed_clocks = true, .has_stored_logs = true}},
};

void run(const scenario& chosen, std::uint64_t seed) {
  membership_world world(seed, chosen.options);
  if (chosen.is_whole_before) {
    for (std::size_t at = 0; at < world.size(); ++at) {
      world.start(at);
    }
    require_whole(world, duration::seconds(10), "no cluster forms");
    world.run(duration::seconds(10) + support::up_to(world, 2000));  // until all have their votes
  }
  chosen.faults(world);
  support::check_recovery(world);
}

TEST_CASE("cluster/membership: keeps its promises in each fault scenario, and recovers") {
  support::run_scenarios(scenarios, run);
}

}  // namespace
