/// @file
/// Watches the neighbours of a member, and decides which of them it reports as silent.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "cluster/membership/failure_detector.hpp"
#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// The members that watch `id`, and get its heartbeats: the next five in the order of ids, or all
/// others if there are fewer.
///
/// @param members  In ascending order.
[[nodiscard]] std::vector<member_id> watchers_of(member_id id,
                                                 const std::vector<member_id>& members);
/// The members that `id` watches.
[[nodiscard]] std::vector<member_id> watched_by(member_id id,
                                                const std::vector<member_id>& members);

/// All times are from one clock, which also counts while the machine is suspended.
class member_watch {
 public:
  /// Asks `helper` to contact `silent`.
  struct probe {
    member_id helper;
    member_id silent;
  };

  member_watch(member_id self, const cluster_timing& timing) : self_(self), timing_(timing) {}

  /// @param members  In ascending order, with this one.
  void set_members(duration now, const std::vector<member_id>& members);
  void heartbeat_received(duration now, member_id from);
  /// Any other message.
  void message_received(duration now, member_id from);
  void connection_refused(duration now, member_id to);
  /// Another member has reached this one: only a link is broken.
  void reached_by_helper(duration now, member_id silent);

  /// Looks for members that have become silent. To be called at `next_deadline`, and at least once
  /// in each heartbeat interval.
  ///
  /// @param is_lapsing  This member has trouble with renewing its own lease.
  /// @returns           Whether the reports have changed: they should reach the leader now.
  [[nodiscard]] bool update(duration now, bool is_lapsing);
  /// This member may itself be faulty: it restarts its watch, and reports nothing for a while.
  void doubt(duration now);
  [[nodiscard]] bool is_doubting(duration now) const noexcept { return now < doubts_until_; }

  [[nodiscard]] std::vector<probe> take_probes(duration now);
  [[nodiscard]] const std::set<member_id>& reports() const noexcept { return reports_; }
  [[nodiscard]] duration next_deadline() const noexcept;

 private:
  struct neighbour {
    failure_detector detector;
    duration heard_at;
    std::optional<duration> heartbeat_at = {};
    std::optional<duration> refused_at = {};
    std::optional<duration> silent_since = {};
    duration regular_since = {};              // its messages; max: it is silent
    std::optional<duration> reached_at = {};  // by a helper
    duration probe_at = {};                   // the next one
  };

  [[nodiscard]] bool is_reported(duration now, const neighbour& watched) const noexcept;

  member_id self_;
  cluster_timing timing_;
  std::vector<member_id> others_;
  std::map<member_id, neighbour> neighbours_;
  std::set<member_id> reports_;
  duration doubts_until_ = duration::nanoseconds(INT64_MIN);
  std::size_t helper_ = 0;  // the next one to ask
};

}  // namespace casty::cluster
