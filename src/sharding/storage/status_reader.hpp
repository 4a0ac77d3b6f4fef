/// @file
/// The actor that reads the `part_status` for the shards of one type on this node. It reads again
/// while a shard is closed or frozen, so no lost message can leave a shard in that state.
#pragma once

#include <memory>

#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

/// The first message of the actor: see `type_storage::read_status`.
struct status_request {
  token_ptr token;
  casty::reply_to<journal_status> reply_to;
};

[[nodiscard]] detail::actor_handle spawn_status_reader(actor_system& system,
                                                       std::shared_ptr<type_storage> type);

}  // namespace casty::sharding
