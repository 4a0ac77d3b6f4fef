/// @file
/// The time settings of a cluster. They are part of its agreed state, because leases are only safe
/// if all members use the same.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "casty/core/duration.hpp"

namespace casty::cluster {

/// The default profile. T is the shortest election timeout, N the length of a member lease.
struct cluster_timing {
  std::chrono::milliseconds election_timeout{1000};  // T; the longest is 1.5 T
  std::chrono::milliseconds voter_heartbeat{250};    // of the leader to each voter
  std::chrono::milliseconds learner_heartbeat{750};
  std::chrono::milliseconds leader_lease_margin{200};

  std::chrono::milliseconds member_lease{3000};  // N
  std::chrono::milliseconds member_lease_margin{200};

  std::chrono::milliseconds heartbeat{500};  // of each member to its neighbours
  std::chrono::milliseconds acceptable_pause{2900};
  std::chrono::milliseconds first_interval{500};  // assumed before the first sample
  std::chrono::milliseconds deviation_min{100};
  double phi_threshold = 8;
  std::uint32_t samples_max = 200;

  std::chrono::milliseconds removal_delay{1000};    // without a change of the unreachable members
  std::chrono::milliseconds renewal_timeout{4000};  // of a member that nobody else can watch

  friend bool operator==(const cluster_timing&, const cluster_timing&) = default;
};

/// How often a member gossips, and with how many others. Members need not agree on it.
struct gossip_pace {
  std::chrono::milliseconds interval{1000};
  std::uint32_t fanout = 3;
};

/// For machines with idle cores: entities reply again within 3 s of a failure.
[[nodiscard]] inline cluster_timing fast_timing() noexcept {
  using std::chrono::milliseconds;
  return {.election_timeout = milliseconds(300),
          .voter_heartbeat = milliseconds(50),
          .learner_heartbeat = milliseconds(200),
          .leader_lease_margin = milliseconds(50),
          .member_lease = milliseconds(800),
          .member_lease_margin = milliseconds(50),
          .heartbeat = milliseconds(100),
          .acceptable_pause = milliseconds(400),
          .first_interval = milliseconds(100),
          .deviation_min = milliseconds(20),
          .removal_delay = milliseconds(250),
          .renewal_timeout = milliseconds(800)};
}

/// False for values with which no cluster works, for example from a damaged message.
[[nodiscard]] inline bool is_valid(const cluster_timing& timing) noexcept {
  const auto is_in_range = [](std::chrono::milliseconds time) {
    return time > std::chrono::milliseconds(0) && time <= std::chrono::hours(1);
  };
  return is_in_range(timing.election_timeout) && is_in_range(timing.voter_heartbeat) &&
         is_in_range(timing.learner_heartbeat) && is_in_range(timing.leader_lease_margin) &&
         is_in_range(timing.member_lease) && is_in_range(timing.member_lease_margin) &&
         is_in_range(timing.heartbeat) && is_in_range(timing.acceptable_pause) &&
         is_in_range(timing.first_interval) && is_in_range(timing.deviation_min) &&
         is_in_range(timing.removal_delay) && is_in_range(timing.renewal_timeout) &&
         timing.phi_threshold > 0 && timing.phi_threshold <= 100 && timing.samples_max <= 10'000;
}

/// The time that the leader counts for a lease.
/// Clocks run within 2 % of true time: 1.02 / 0.98.
[[nodiscard]] inline duration lengthened(std::chrono::nanoseconds time) noexcept {
  return time * 1041 / 1000;
}

/// The interval at which members renew their leases.
[[nodiscard]] inline duration renewal_interval(const cluster_timing& timing) noexcept {
  return std::min(timing.member_lease / 4, std::chrono::milliseconds(750));
}

}  // namespace casty::cluster
