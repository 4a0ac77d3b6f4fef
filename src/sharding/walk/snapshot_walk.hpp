/// @file
/// The walk: after a deployment, one actor for each hosted type on a node replays the entities of
/// the owned shards, and checks or rebuilds their default snapshots (decision 150).
#pragma once

#include <memory>

#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/sharding/detail/shard_region.hpp"

namespace casty::sharding {

/// The actor never fails: it tries again after each exception. It ends with the type's storage.
///
/// @param kind   Has a cache.
/// @param share  See `entity_options::walk_share`. With 0, the actor only stores its position.
void start_walk(const detail::shard_actors& shards, std::shared_ptr<const detail::entity_kind> kind,
                double share);

}  // namespace casty::sharding
