/// @file
/// Random faults for the nodes of a `membership_world`.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "support/membership_world.hpp"

namespace support {

inline duration up_to(membership_world& world, std::uint64_t milliseconds) {
  return duration::milliseconds(static_cast<std::int64_t>(world.pick(milliseconds + 1)));
}

// A member returns at the moment when its removal is proposed, and the leader may fail then. This
// moment is too short to hit at random.
inline void return_while_removed(membership_world& world, std::size_t returning) {
  if (world.leader() == returning) {
    return;
  }
  world.heal();
  world.isolate(returning);
  const auto is_removing = [&] {
    const std::optional<std::size_t> leader = world.leader();
    return leader && world.checks().is_removing(world.core(*leader));
  };
  if (world.runs_until(is_removing, duration::seconds(15), duration::nanoseconds(50'000))) {
    const std::size_t leader = *world.leader();
    world.heal();
    const std::uint64_t next = world.pick(4);
    if (next == 0) {
      world.kill(leader);
      world.start_after(leader, duration::seconds(5));
    } else if (next == 1) {
      world.isolate(leader);
      world.run(duration::seconds(2));
      world.heal();
    } else if (next == 2) {  // the others receive the removal, and the next leader commits it
      for (std::size_t at = 0; at < world.size(); ++at) {
        if (at != leader && at != returning) {
          world.cut_one_way(at, leader);
        }
      }
      world.run(duration::seconds(5));
      world.heal();
    }
  }
}

constexpr std::uint64_t membership_fault_kinds = 14;

// One random fault. A run that repeats one kind finds more than one with an equal mix (Groce et al.
// 2012, "Swarm testing").
inline void disturb(membership_world& world, std::uint64_t favorite) {
  const std::size_t at = world.pick(world.size());
  const std::size_t other = world.pick(world.size());
  switch (world.pick(2) == 0 ? favorite : world.pick(membership_fault_kinds)) {
    case 0:
      world.kill(at);
      world.start_after(at, up_to(world, 10'000));
      break;
    case 1:
      world.kill_process(at);
      world.start_after(at, up_to(world, 1000));
      break;
    case 2:
      world.kill(at);
      world.start(at);
      break;
    case 3:
      world.pause(at, up_to(world, 10'000));
      break;
    case 4:
      world.pause(at, up_to(world, 1000));
      break;
    case 5:
      world.isolate(at);
      break;
    case 6:
      world.divide({at, other});
      break;
    case 7:
      world.cut(at, other);
      break;
    case 8:
      world.cut_one_way(at, other);
      break;
    case 9:
      return_while_removed(world, at);
      break;
    case 10:
      world.move(at);
      break;
    case 11:
      if (world.leader()) {
        world.kill(*world.leader());
      }
      break;
    default:
      world.heal();
  }
}

// Ends all faults. Then all nodes must become members of one cluster.
inline void check_recovery(membership_world& world) {
  world.heal();
  world.set_faults({});
  for (std::size_t at = 0; at < world.size(); ++at) {
    world.pause(at, duration());
    world.start(at);
  }
  // A member that was removed several times waits before it joins again.
  membership_checks::require(
      world.runs_until([&] { return world.is_whole(); }, duration::seconds(100)) ||
          world.needs_operator(),
      "the nodes do not form one cluster after the faults");
}

// Only one node is slow: it must not make the others lose healthy members.
inline void run_with_slow_node(membership_world& world) {
  if (!world.runs_until([&] { return world.is_whole(); }, duration::seconds(20))) {
    return;
  }
  const std::size_t slow = world.pick(world.size());
  world.checks().allow_unreachable(std::set{membership_world::address(slow)});
  for (int step = 0; step < 10; ++step) {
    world.pause(slow, up_to(world, 6000));
    world.run(duration::seconds(6) + up_to(world, 2000));
  }
  world.checks().allow_unreachable({});
}

/// One to five nodes.
inline membership_world::options options_of(std::uint64_t seed) {
  const std::size_t nodes = 1 + seed % 5;
  return {.nodes = nodes,
          .founders = 1 + seed / 5 % nodes,
          .timing = seed % 7 == 0 ? cluster::fast_timing() : cluster::cluster_timing(),
          .has_skewed_clocks = true,
          .has_stored_logs = seed % 3 == 0};
}

/// @throws  `std::runtime_error`, if a promise of membership is broken.
inline void run_with_faults(membership_world& world, std::uint64_t seed) {
  for (std::size_t at = 0; at < world.size(); ++at) {
    world.start_after(at, up_to(world, 2000));
  }
  if (seed % 4 == 0) {
    run_with_slow_node(world);
  }
  const std::uint64_t favorite = world.pick(membership_fault_kinds);
  world.set_faults({.lost = seed % 2 == 0 ? 0.1 * world.random_fraction() : 0,
                    .delay_max = duration::milliseconds(1) + up_to(world, 200)});
  for (int step = 0; step < 20; ++step) {
    disturb(world, favorite);
    world.run(up_to(world, world.pick(3) == 0 ? 8000 : 1500));
  }
  check_recovery(world);
}

}  // namespace support
