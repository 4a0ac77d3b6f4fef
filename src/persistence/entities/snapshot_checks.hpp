/// @file
/// Reports problems with the snapshots of a type, before they cause an outage or a wrong reply.
/// Each system writes these entries once for each type.
#pragma once

#include <cstddef>

#include "casty/persistence/detail/entity_base.hpp"
#include "persistence/log/entity_log.hpp"

namespace casty::detail {

/// Warns if the history has become long, and the next deployment would replay it.
void check_unversioned_history(const entity_base& entity, const entity_log& log);
/// Warns if the state has half the size that a snapshot may have.
void check_state_size(const entity_base& entity, const entity_log& log, std::size_t bytes);
/// Warns that an entity with default snapshots begins with one that no replay can replace.
void warn_of_permanent_snapshot(const entity_base& entity, const entity_log& log);
/// Explains why the entities replay all events although they have snapshots.
void log_discarded_cache(const entity_base& entity, const entity_log& log);

}  // namespace casty::detail
