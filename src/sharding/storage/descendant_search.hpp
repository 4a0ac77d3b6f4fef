/// @file
/// Finds the events of an event-sourced descendant of a replicated entity.
#pragma once

#include "casty/core/task.hpp"
#include "casty/persistence/journal.hpp"
#include "persistence/log/entity_log.hpp"

namespace casty::sharding {

/// Release 0.3 has kept such events in the journal of one node. They stay there, and so do the
/// later events of that descendant. Logs an error in that case.
///
/// @returns  True if the events belong in the stream.
/// @throws   `casty::error` with conflict if both places have events, or a failure of the journal.
[[nodiscard]] task<bool> belongs_in_stream(const detail::entity_log& descendant, journal stream);

}  // namespace casty::sharding
