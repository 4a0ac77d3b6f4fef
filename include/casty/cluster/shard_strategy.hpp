/// @file
/// `shard_strategy`: a user-defined function that assigns shards to members.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "casty/cluster/members.hpp"

namespace casty {

/// Returns the member that should own each shard of a type:
///
///     [](const std::vector<cluster_member>& members, const std::vector<std::uint64_t>& owners)
///         -> std::vector<std::uint64_t>
///
/// `members` are those that can own shards now, the oldest first. `owners` contains the id of each
/// shard's owner, or 0. Return a vector of the same size. For an id that is not in `members`, such
/// as 0, casty decides: it leaves the shard where it is, or takes the member with the fewest
/// shards.
///
/// The function must return the same result for the same arguments. Otherwise shards move for ever.
///
/// @thread  The network's, on the leader's node. It is called several times a second, and must be
///          quick.
using shard_strategy = std::function<std::vector<std::uint64_t>(
    const std::vector<cluster_member>& members, const std::vector<std::uint64_t>& owners)>;

}  // namespace casty
