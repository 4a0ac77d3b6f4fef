/// @file
/// The compiled functions behind `entity_ref` and `sharded_ref`.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"
#include "casty/sharding/id_page.hpp"

namespace casty::detail {

/// @throws  `casty::error` with too_large.
void check_entity_id(std::string_view id);
/// @throws  `casty::error` with bad_argument.
void check_deadline(duration deadline);
/// @throws  `casty::error` with bad_argument if the actor is not an entity of this protocol.
void passivate_entity(const actor_handle& entity, const void* protocol);

/// Addresses a sealed message to a running entity of this node, and posts it. False if the message
/// has to pass the mailbox of the shard actor; then the caller still owns it.
[[nodiscard]] bool send_directly(const actor_handle& shard, const std::string& id,
                                 sender_kind sender, envelope* message) noexcept;

/// The shard actors of a type on this node, by number.
using shard_actors = std::shared_ptr<const std::vector<actor_handle>>;

/// @throws  `casty::error` with bad_argument if there is no such shard.
[[nodiscard]] journal events_of_shard(const shard_actors& shards, std::uint32_t shard);
[[nodiscard]] future<id_page> list_entity_ids(const shard_actors& shards, const id_cursor& cursor);
[[nodiscard]] future<bool> erase_entity(const actor_handle& shard, const std::string& id,
                                        duration deadline);

}  // namespace casty::detail
