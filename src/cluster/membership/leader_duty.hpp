/// @file
/// The interface through which a feature takes decisions on the leader, such as the owners of
/// shards.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "casty/runtime/platform.hpp"
#include "cluster/state/cluster_state.hpp"
#include "cluster/state/service_message.hpp"

namespace casty::cluster {

/// A duty has no I/O. Each node has all duties, because each can become the leader.
///
/// @thread  That of the membership core.
class leader_duty {
 public:
  /// Whether the member lease of a member, or of a former member, has ended.
  using lease_check = std::function<bool(member_id former)>;
  struct addressed_message {
    member_id receiver = 0;  // may be the leader
    service_message content = {};
  };

  virtual ~leader_duty() = default;

  // On each member. These functions depend only on the state.

  /// False while the cluster does not use the feature. Then the core calls no other function but
  /// `begin_term`, and a leaving member does not wait until all members know its last change.
  [[nodiscard]] virtual bool is_used(const cluster_state& state) const = 0;
  /// False while a leaving member has something to hand off. It leaves after 10 s, unless
  /// `delay_leaving` extends that time.
  [[nodiscard]] virtual bool may_leave(const cluster_state& state, member_id self) const = 0;

  // On the leader: after each change of the state, and several times between two heartbeats.

  /// This node has become the leader. The duty forgets what it has observed in earlier terms.
  virtual void begin_term() = 0;
  /// The changes to propose, for this term only. Not called while the last ones are open.
  [[nodiscard]] virtual std::vector<change> decide(duration now, const cluster_state& state,
                                                   const lease_check& has_lease_ended) = 0;
  [[nodiscard]] virtual std::vector<addressed_message> take_messages(
      duration now, const cluster_state& state) = 0;
  /// The latest time for the next decision; `duration::max()` if the usual interval is enough.
  [[nodiscard]] virtual duration next_deadline(duration now) const noexcept = 0;
  /// Limits `applied_by_all`, for a duty that passes the state on to others than members.
  [[nodiscard]] virtual std::uint64_t applied_by_others(const cluster_state& state) const {
    return state.get().index;
  }
};

using leader_duties = std::vector<std::shared_ptr<leader_duty>>;

}  // namespace casty::cluster
