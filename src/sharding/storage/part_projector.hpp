/// @file
/// The actor that runs one projection for one part, as long as its token is valid (decision 86).
#pragma once

#include <memory>

#include "sharding/storage/type_projections.hpp"
#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

/// The actor never fails: it reports each exception, and tries again.
///
/// @param token  Of the lowest shard of the part.
[[nodiscard]] actor_ref<projection_call> spawn_projector(detail::cell* shard_actor,
                                                         std::shared_ptr<type_storage> type,
                                                         token_ptr token,
                                                         const projection_definition& definition);

}  // namespace casty::sharding
