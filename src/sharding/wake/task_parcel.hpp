/// @file
/// The way of an `entity_task` through the shard actors, to the owner of its entity.
#pragma once

#include <string>

#include "casty/sharding/detail/shard_parcel.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::sharding {

/// How long the command of an operator waits for its entity.
inline constexpr duration order_timeout = duration::seconds(20);

/// Passes a task to the shard actor of its entity on this node. It may be lost, and then fails or
/// times out without a dead letter. Wake-ups and receipts do not leave the node.
void send_task(const detail::actor_handle& shard_actor, std::string entity,
               detail::open_task posted);

}  // namespace casty::sharding
