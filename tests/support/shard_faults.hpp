/// @file
/// Hand-offs and random faults for a `shard_world`.
#pragma once

#include <cstddef>
#include <cstdint>

#include "support/shard_world.hpp"

namespace support {

// Moves random shards for some time, often before the last move has ended.
inline void move_shards(shard_world& world, duration time) {
  for (const duration end = world.members.now() + time; world.members.now() < end;) {
    world.move_shard();
    world.members.run(support::up_to(world.members, world.members.pick(2) == 0 ? 1 : 30));
  }
}

// Hand-offs are too short to be hit by chance.
inline void stop_in_hand_off(shard_world& world) {
  for (int tries = 0; tries < 1000 && !world.is_handing_off(); ++tries) {
    world.move_shard();
    world.members.run(duration::nanoseconds(50'000));
  }
  world.members.run(world.up_to(duration::milliseconds(4)));
}

// Only hand-offs, so nothing may be lost. Their commands take longer if the disks are slow.
inline void run_hand_offs(shard_world& world) {
  const duration write_time = up_to(world.members, 30);
  for (std::size_t at = 0; at < world.members.size(); ++at) {
    world.members.slow_down(at, {.write_time = write_time});
  }
  move_shards(world, duration::seconds(2));
  world.check_recovery();
  world.require(world.checks.dead_letters() == 0, "a hand-off loses messages");
  world.require(world.checks.failed_asks() == 0, "an ask fails because of a hand-off");
}

// A member dies, and others hand their shards off to it until it is removed.
inline void move_to_dead_member(shard_world& world, std::size_t dead) {
  world.habits.slow = 0.02;
  world.members.kill(dead);
  world.members.run(duration::seconds(1) + up_to(world.members, 2000));
  for (int each = 0; each < 20; ++each) {
    world.move_shard(dead);
    world.members.run(up_to(world.members, 400));
  }
  world.habits.slow = 0;
}

inline void disturb(shard_world& world) {
  const std::size_t member = world.members.pick(world.members.size());
  const std::size_t other = world.members.pick(world.members.size());
  stop_in_hand_off(world);
  switch (world.members.pick(8)) {
    case 0:
      world.members.kill(member);
      world.members.start_after(member, up_to(world.members, 8000));
      break;
    case 1:
      world.members.kill_process(member);
      world.members.start(member);
      break;
    case 2:
      if (const auto leader = world.members.leader()) {
        world.members.kill(*leader);
        world.members.start_after(*leader, up_to(world.members, 8000));
      }
      break;
    case 3:
      world.members.pause(member, up_to(world.members, 8000));
      break;
    case 4:
      world.members.pause(member, up_to(world.members, 3000));
      break;
    case 5:
      move_to_dead_member(world, member);
      break;
    default:
      world.members.cut(member, other);
      move_shards(world, up_to(world.members, 4000));
      world.members.heal();
  }
  move_shards(world, up_to(world.members, 2000));
}

/// @throws  `broken_promise`, if a promise of sharding is broken.
inline void run_with_faults(shard_world& world, std::uint64_t seed) {
  world.start();
  if (seed % 4 == 0) {
    run_hand_offs(world);
    return;
  }
  for (int step = 0; step < 3; ++step) {
    disturb(world);
  }
  world.check_recovery();
}

/// The habits of entities for a random run.
inline shard_habits habits_of(std::uint64_t seed) {
  return {.send_interval = duration::milliseconds(8),
          .passivate_after = duration::milliseconds(seed % 3 == 0   ? 5
                                                    : seed % 3 == 1 ? 500
                                                                    : 0),
          .relays = seed % 5 == 0 ? 0.05 : 0,
          .ends = seed % 4 == 1 ? 0.01 : 0,
          .refuses = 0.1,
          .repeats = 0.1,
          .remembers = seed % 2 == 0};
}

}  // namespace support
