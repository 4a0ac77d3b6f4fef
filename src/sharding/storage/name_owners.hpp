/// @file
/// Keeps two types without `name_prefix` from sharing the events of one name in a journal.
///
/// The first write of an entity stores its type in a note. Entities of another type cannot start
/// with that name, as long as both types are spawned.
#pragma once

#include "persistence/log/entity_log.hpp"
#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

/// True if the name should get this type as its owner.
///
/// @throws  `casty::error` with bad_argument if it has another one, or the failure of the journal.
[[nodiscard]] task<bool> check_name_owner(const detail::entity_log& log, const type_storage& type);
void store_name_owner(const detail::entity_log& log, const storage_layout& layout);

}  // namespace casty::sharding
