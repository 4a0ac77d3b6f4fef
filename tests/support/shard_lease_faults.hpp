/// @file
/// Faults that attack the member lease of a shard owner. Each one removes the owner without a
/// notice, so only its lease keeps it from serving beside its successor.
#pragma once

#include <cstddef>
#include <cstdint>

#include "support/shard_world.hpp"

namespace support {

namespace lease_faults {

// Shorter than the transit of a message.
constexpr duration short_step = duration::nanoseconds(50'000);

inline void await_removal_proposal(membership_world& members, std::size_t leader) {
  (void)members.runs_until([&] { return members.checks().is_removing(members.core(leader)); },
                           duration::seconds(8), short_step);
}

// Ends early if the owner gets a lease.
inline void reconnect(membership_world& members, std::size_t owner, duration most) {
  (void)members.runs_until([&] { return members.may_act(owner); }, most, short_step);
  members.heal();
  members.isolate(owner);
}

// The owner returns for one renewal, shortly before its removal is proposed.
inline void renew_before_removal(membership_world& members, std::size_t owner) {
  members.isolate(owner);
  members.run(duration::milliseconds(3700) + up_to(members, 1000));
  members.heal();
  reconnect(members, owner, duration::seconds(1));
}

// The owner returns for one renewal while slow disks delay the commit of its removal.
inline void renew_during_removal(membership_world& members, std::size_t owner, std::size_t leader) {
  for (std::size_t at = 0; at < members.size(); ++at) {
    members.slow_down(at, {.write_time = duration::milliseconds(200)});
  }
  members.isolate(owner);
  await_removal_proposal(members, leader);
  members.heal();
  reconnect(members, owner, duration::milliseconds(190));
  for (std::size_t at = 0; at < members.size(); ++at) {
    members.slow_down(at, {});
  }
}

// The leader is cut off with its proposal, and returns when the next leader has renewed the lease.
inline void renew_at_next_leader(membership_world& members, std::size_t owner, std::size_t leader) {
  members.isolate(owner);
  await_removal_proposal(members, leader);
  members.heal();
  members.isolate(leader);
  reconnect(members, owner, duration::seconds(4));
}

// The owner is paused after it has sent a renewal. It receives the confirmation after its removal.
inline void pause_before_reply(membership_world& members, std::size_t owner) {
  const duration lease = members.core(owner).may_act_until();
  (void)members.runs_until([&] { return members.core(owner).may_act_until() != lease; },
                           duration::seconds(2), duration::milliseconds(1));
  // The next message is probably the next renewal. The clock of the owner may be 2 % fast.
  members.run(duration::nanoseconds(cluster::renewal_interval({}).count() * 97 / 100));
  const std::uint64_t sent = members.sent(owner).messages;
  (void)members.runs_until([&] { return members.sent(owner).messages != sent; },
                           duration::seconds(1), short_step);
  members.pause(owner, duration::seconds(7));
  members.run(duration::milliseconds(2));
  members.isolate(owner);
  members.run(members.paused_until(owner) - members.now());
  members.heal();
  members.run(duration::nanoseconds(150'000));  // too short for the reply to a new message
  members.isolate(owner);
}

}  // namespace lease_faults

/// One attack, which the seed selects. The network is still cut afterwards.
/// @throws  `broken_promise`, if a promise of sharding is broken.
inline void run_with_lease_fault(shard_world& world, std::uint64_t seed) {
  world.habits.head_start = duration::milliseconds(30);
  world.start();
  membership_world& members = world.members;
  const std::size_t leader = members.leader().value();
  const std::size_t owner = (leader + 1 + members.pick(members.size() - 1)) % members.size();
  switch (seed % 7) {
    case 0:
      lease_faults::renew_before_removal(members, owner);
      break;
    case 1:
      lease_faults::renew_during_removal(members, owner, leader);
      break;
    case 2:
      lease_faults::renew_at_next_leader(members, owner, leader);
      break;
    case 3:
      lease_faults::pause_before_reply(members, owner);
      break;
    default:  // more often, because a former leader rarely confirms renewals for long enough
      members.divide({leader, owner});
      members.run(duration::seconds(4));
  }
  members.run(duration::seconds(3));
}

}  // namespace support
