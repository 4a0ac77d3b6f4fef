/// @file
/// The member lease: the time during which this member may serve its shards.
///
/// Two rules make the lease safe. Here, it counts from the moment when the renewal was sent. In
/// `leader_decisions`, it counts from the moment when the renewal arrived, and is 4.1 % longer, for
/// clocks that are up to 2 % wrong.
#pragma once

#include <algorithm>
#include <optional>

#include "cluster/state/cluster_timing.hpp"

namespace casty::cluster {

/// All times are from one clock, which also counts while the machine is suspended.
class member_lease {
 public:
  enum class change : std::uint8_t { lapsed, renewed };

  explicit member_lease(const cluster_timing& timing)
      : length_(timing.member_lease - timing.member_lease_margin),
        interval_(renewal_interval(timing)) {}

  [[nodiscard]] duration next_renewal() const noexcept { return renews_at_; }
  /// For a new leader, or a report that should reach the leader now.
  void renew_at_once() noexcept { renews_at_ = duration(); }
  void renewal_sent(duration now) noexcept { renews_at_ = now + interval_; }
  /// @param sent_at  The time of `renewal_sent`, which the leader has returned.
  void renewal_confirmed(duration sent_at) noexcept {
    if (!is_given_up_) {
      acts_until_ = std::max(acts_until_, sent_at + length_);
    }
  }
  /// The member has stopped its shards for good. That does not count as a lapse.
  void give_up() noexcept {
    is_given_up_ = true;
    was_valid_ = false;
    acts_until_ = duration();
  }

  [[nodiscard]] duration acts_until() const noexcept { return acts_until_; }
  /// Whether the lease has lapsed or begun again since the last call.
  [[nodiscard]] std::optional<change> update(duration now) noexcept {
    const bool is_valid = now < acts_until_;
    if (is_valid == was_valid_) {
      return std::nullopt;
    }
    was_valid_ = is_valid;
    return is_valid ? change::renewed : change::lapsed;
  }

 private:
  duration length_;
  duration interval_;
  duration renews_at_ = {};
  duration acts_until_ = {};
  bool was_valid_ = false;
  bool is_given_up_ = false;
};

}  // namespace casty::cluster
