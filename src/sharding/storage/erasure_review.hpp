/// @file
/// Finds the data of an entity that its erasure does not reach.
#pragma once

#include <memory>
#include <string>

#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

/// Fails with conflict if the entity's shard has a history that is set aside. Only an operator may
/// delete such a history.
[[nodiscard]] journal_status check_side_histories(const cluster::node_services& services,
                                                  const storage_layout& layout,
                                                  const std::string& id);

/// Applies the checks of `entity_ref::erase` after a handler has erased its entity. No caller waits
/// for them, so a failure becomes a warning and a finding. Returns at once.
void report_remaining_data(const std::shared_ptr<type_storage>& type, const std::string& id);

}  // namespace casty::sharding
