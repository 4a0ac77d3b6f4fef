/// @file
/// Random faults and commands for the cores of a `raft_world`.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <vector>

#include "support/raft_world.hpp"

namespace support {

constexpr std::uint64_t fault_kinds = 13;

// One member loses the leader, and would be elected if the others forgot their promises.
inline void restart_often(raft_world& world, std::uint64_t nodes, std::uint64_t cut_off) {
  const std::uint64_t leader = world.acting_leader();
  world.cut(leader, cut_off);
  for (int count = 0; count < 20; ++count) {
    for (std::uint64_t id = 1; id <= nodes; ++id) {
      if (id != leader && id != cut_off && world.runs(id)) {
        world.crash(id);
        world.restart(id);
      }
    }
    world.run(duration::milliseconds(100));
  }
  world.heal();
}

// One random fault or command. A run that repeats one kind finds more than one with an equal mix
// (Groce et al. 2012, "Swarm testing").
inline void disturb(raft_world& world, std::uint64_t nodes, std::uint64_t favorite) {
  const std::uint64_t id = 1 + world.pick(nodes);
  const std::uint64_t fault = world.pick(2) == 0 ? favorite : world.pick(fault_kinds);
  if (fault == 0) {
    world.runs(id) ? world.crash(id) : world.restart(id);
  } else if (fault <= 2 && world.runs(id)) {
    world.crash(id);
    world.restart(id);  // immediately, because it may have promised something
  } else if (fault == 3) {
    world.cut(id);
  } else if (fault <= 6) {
    world.cut(id, 1 + world.pick(nodes));
  } else if (fault <= 8) {
    world.heal();
  } else if (fault == 9 && world.runs(id)) {
    world.resign(id);
  } else if (fault == 10 && world.runs(id)) {
    world.save_snapshot(id);
  } else if (fault == 11) {
    std::vector<consensus::log_member> members = world.members();
    members[id - 1].is_leaving = !members[id - 1].is_leaving;
    world.set_members(members);
  } else if (fault == 12 && world.acting_leader() != 0) {
    restart_often(world, nodes, id);
  }
}

inline duration up_to(raft_world& world, std::uint64_t milliseconds) {
  return duration::milliseconds(static_cast<std::int64_t>(world.pick(milliseconds + 1)));
}

// Ends all faults. Then a leader must exist within three election timeouts, and commit commands.
inline void check_recovery(raft_world& world, std::uint64_t nodes) {
  world.heal();
  world.set_faults({});
  std::vector<consensus::log_member> members = world.members();
  for (std::uint64_t id = 1; id <= nodes; ++id) {
    members[id - 1].is_leaving = false;
    if (!world.runs(id)) {
      world.restart(id);
    }
  }
  world.set_members(members);
  world.run(duration::seconds(3));
  if (world.acting_leader() == 0) {
    throw std::runtime_error("there is no leader after the faults");
  }
  world.run(duration::seconds(7));
  const std::uint64_t last = world.propose(1);
  world.run(duration::seconds(5));
  if (world.outcome_of(last) != consensus::outcome::applied) {
    throw std::runtime_error("no command is applied after the faults");
  }
  for (std::uint64_t id = 1; id <= nodes; ++id) {
    if (world.core(id).committed() != world.core(1).committed()) {
      throw std::runtime_error("a member lags behind after the faults");
    }
  }
}

/// Runs a cluster of one to five cores.
///
/// @throws  `std::runtime_error`, if a rule of Raft is broken.
inline raft_checks::sightings run_with_faults(std::uint64_t seed) {
  const std::uint64_t nodes = 1 + seed % 5;
  raft_world world(seed, nodes, 1 + seed / 5 % nodes, {.has_small_messages = seed % 2 == 0});
  world.set_faults({.lost = 0.1 * world.random_fraction(),
                    .repeated = 0.1,
                    .delay_max = up_to(world, 1000),
                    .write_max = up_to(world, 100),
                    .has_skewed_clocks = true,
                    .has_small_messages = seed % 2 == 0});
  const std::uint64_t pause = seed % 3 == 0 ? 30 : 2;  // a member that lags behind cannot lead
  const std::uint64_t favorite = world.pick(fault_kinds);
  std::vector<std::uint64_t> requests;
  for (int step = 0; step < 80; ++step) {
    disturb(world, nodes, favorite);
    for (std::uint64_t id = 1; id <= nodes; ++id) {
      if (world.runs(id) && world.pick(pause) == 0) {
        requests.push_back(world.propose(id));
      }
    }
    world.run(up_to(world, world.pick(4) == 0 ? 3000 : 300));
  }
  check_recovery(world, nodes);
  for (const std::uint64_t request : requests) {
    if (world.outcome_of(request) == consensus::outcome::refused && world.is_committed(request)) {
      throw std::runtime_error("a refused command is committed");
    }
  }
  return world.seen();
}

/// Runs a cluster of five cores. Several times, a leader writes entries that only one follower
/// gets, and the next leader replaces them.
///
/// @throws  `std::runtime_error`, if a rule of Raft is broken.
inline void run_with_replaced_entries(std::uint64_t seed) {
  constexpr std::uint64_t nodes = 5;
  raft_world world(seed, nodes, nodes, {.has_small_messages = true});
  world.set_faults({.lost = 0.1, .delay_max = up_to(world, 100), .has_small_messages = true});
  const auto propose_some = [&](std::uint64_t leader) {
    for (std::uint64_t left = 1 + world.pick(10); left > 0; --left) {
      world.propose(leader);
    }
  };
  for (int round = 0; round < 10; ++round) {
    world.run(duration::seconds(3));
    const std::uint64_t leader = world.acting_leader();
    if (leader == 0) {
      continue;
    }
    const std::uint64_t follower = 1 + (leader + world.pick(nodes - 1)) % nodes;
    for (std::uint64_t other = 1; other <= nodes; ++other) {
      if (other != leader && other != follower) {
        world.cut(leader, other);
        world.cut(follower, other);
      }
    }
    propose_some(leader);
    world.run(duration::seconds(3));
    if (const std::uint64_t next = world.acting_leader(); next != 0) {
      propose_some(next);
    }
    world.run(up_to(world, 300));
    world.heal();
  }
  check_recovery(world, nodes);
}

}  // namespace support
