/// @file
/// Decides when a node leads an agreed log in a store. It uses only the node's own clock.
///
/// At most one node has a valid leader lease, also if the store goes back to an earlier content:
///
///  1. A leader acts for less than `lease` from the time at which it sent its last successful
///     write of the beat. A lease that has ended is never extended.
///  2. A candidate requires that the beat is unchanged since `lease` ago. Only a resignation, or
///     the end of its own lease, replaces this wait.
///  3. In each case, it has had replies without an error from one server for `lease`. So a leader
///     of a lost term, which cannot renew, has stopped.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "consensus/agreed_log.hpp"

namespace casty::consensus {

/// All nodes of a cluster need the same values.
struct store_timing {
  duration lease = duration::seconds(2);  // of the leader, which renews it four times as often
  duration margin = duration::milliseconds(200);
  duration complaint_delay = duration::milliseconds(1500);  // without a reply of the leader
};

/// @thread  One at a time.
class store_election {
 public:
  store_election(log_id self, const store_timing& timing) : self_(self), timing_(timing) {}

  void set_members(std::vector<log_member> members) { members_ = std::move(members); }
  [[nodiscard]] bool is_member() const noexcept { return find(self_) != nullptr; }

  // Observations of the store.

  void store_replied(duration now, std::uint64_t server);
  void store_failed() noexcept { steady_since_.reset(); }
  void beat_seen(duration now, std::uint64_t beat) noexcept;
  /// A term has begun, or its leader has resigned.
  void leader_changed(duration now);
  [[nodiscard]] std::uint64_t beat() const noexcept { return beat_; }

  // As a candidate.

  /// @param leader  Of the newest term; 0 after its resignation.
  [[nodiscard]] duration stands_at(log_id leader) const noexcept;
  /// The store has accepted this node's `term_start`, which was sent at this time.
  void won(duration now, duration sent_at) noexcept;

  // As the leader.

  [[nodiscard]] bool leads(duration now) const noexcept { return now < acts_until_; }
  [[nodiscard]] duration acts_until() const noexcept { return acts_until_; }
  [[nodiscard]] duration renews_at() const noexcept { return renews_at_; }
  void renewed(duration now, duration sent_at) noexcept;
  /// Ends the lease. Other nodes get the time to win the next term.
  void resign(duration now) noexcept;
  void complaint_received(duration now, log_id member);
  /// True if this leader leaves, or if most members do not reach it. It gives way only once in a
  /// while, because the next leader may be no better.
  [[nodiscard]] bool should_resign(duration now) const noexcept;

  // As another member.

  void leader_replied(duration at) noexcept;
  /// When the leader, which still renews, has not replied for too long.
  [[nodiscard]] duration complains_at(duration now, log_id leader) const noexcept;
  void complained(duration now) noexcept { leader_replied(now); }

 private:
  [[nodiscard]] const log_member* find(log_id id) const noexcept;
  void extend(duration sent_at) noexcept;

  log_id self_;
  store_timing timing_;
  std::vector<log_member> members_;

  std::uint64_t server_ = 0;
  std::optional<duration> steady_since_;  // the first reply of this server after an error
  std::uint64_t beat_ = 0;
  duration beat_seen_at_ = {};  // for the first time

  duration acts_until_ = {};
  duration renews_at_ = {};
  std::optional<duration> resigned_at_;
  std::map<log_id, duration> complaints_;  // in this term
  duration undisputed_since_ = {};         // the last of them, or the start of the term
  duration leader_replied_at_ = {};
};

}  // namespace casty::consensus
