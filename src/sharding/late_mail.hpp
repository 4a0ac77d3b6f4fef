/// @file
/// The side of the shard in the stop of an entity that returns its late messages: see
/// runtime/messaging/late_mail.hpp.
#pragma once

#include "casty/core/detail/envelope.hpp"

namespace casty::sharding {

/// Makes the shard hold further messages to the entity. Then takes those that the entity has kept,
/// and lets it end.
///
/// @thread  The entity's.
void announce_stop(const detail::actor_handle& shard_actor,
                   const detail::actor_handle& entity) noexcept;

}  // namespace casty::sharding
