/// @file
/// The parcel of a user's message to an entity.
#pragma once

#include <string>

#include "casty/sharding/detail/parcel_descriptor.hpp"
#include "sharding/sealed_message.hpp"

namespace casty::detail {

/// @param id  As in `routed::entity`.
[[nodiscard]] parcel_ptr make_parcel(const parcel_descriptor& type, const shard_header& route,
                                     std::string&& id, sealed_message message);

/// Moves a message to the shard actor of another node.
void send_to_peer(const actor_handle& peer, const parcel_descriptor& type,
                  const shard_header& route, std::string&& id, void* message);

}  // namespace casty::detail
