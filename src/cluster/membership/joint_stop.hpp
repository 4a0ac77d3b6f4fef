/// @file
/// Detects that all members terminate, although some do not leave yet.
///
/// A node leaves only after its hooks, jobs and asks, so nodes that get a signal together leave
/// seconds apart. The first ones wait, or the last one would have the only vote and the only copy.
#pragma once

#include <algorithm>

#include "cluster/membership/gossip.hpp"
#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// The gossip record of a member that is about to leave. `leave_watch` writes and deletes it.
inline constexpr const char* terminates_key = "casty\nterminates";

/// Whether some members do not leave yet, and all of these are about to.
template <class Predicate>
[[nodiscard]] bool is_joint_stop_due_if(const cluster_state& state,
                                        const Predicate& has_announced) {
  const auto leaves = [](const auto& each) { return each.second.status == member_status::leaving; };
  const auto will_leave = [&](const auto& each) {
    return leaves(each) || has_announced(each.first);
  };
  return !std::ranges::all_of(state.members(), leaves) &&
         std::ranges::all_of(state.members(), will_leave);
}

[[nodiscard]] inline bool is_joint_stop_due(const cluster_state& state, const gossip& records) {
  return is_joint_stop_due_if(
      state, [&](member_id id) { return records.find(id, terminates_key) != nullptr; });
}

}  // namespace casty::cluster
