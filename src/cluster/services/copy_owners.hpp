/// @file
/// The part of the shard allocator that chooses the owners of replicated shards.
///
/// An owner always has an in-sync copy, so a hand-off copies no data. All functions depend only on
/// the state. A `type` is a name in its copy table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cluster/state/cluster_state.hpp"
#include "cluster/state/service_message.hpp"

namespace casty::cluster {

/// The number of shards of each member, over all types.
using shard_totals = std::map<member_id, std::size_t>;

/// Owners for the shards that have none, if a store allows it. Adds them to `totals`.
[[nodiscard]] std::vector<owner_change> assign_replicated(
    const cluster_state& state, const std::string& type,
    const std::function<bool(member_id former)>& has_lease_ended, shard_totals& totals);

enum class move_scope : std::uint8_t {
  urgent,  // only from owners that leave, or have no in-sync store
  all,     // also to wanted stores, and until the numbers are as even as the copies allow
};

/// Appends the next moves of all replicated types to those of each owner. Balancing moves no shard
/// to a member that still lacks a copy which it should have, of any type.
///
/// @param totals  Before any of `moves`.
void plan_replicated_moves(const cluster_state& state, move_scope scope, shard_totals totals,
                           std::map<member_id, std::vector<shard_move>>& moves);

/// Whether a leaving member owns a shard that another member can take, or has a copy that its set
/// needs and that another store can replace.
[[nodiscard]] bool is_needed_by_copies(const cluster_state& state, const std::string& type,
                                       member_id leaving);

}  // namespace casty::cluster
