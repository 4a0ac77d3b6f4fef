/// @file
/// The actor that serves each `part_request` for one type on this node.
#pragma once

#include <memory>

#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

[[nodiscard]] detail::actor_handle spawn_part_server(actor_system& system,
                                                     std::shared_ptr<type_storage> type);

}  // namespace casty::sharding
