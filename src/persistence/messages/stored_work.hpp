/// @file
/// Runs the reminders and deliveries of an entity, one turn of its `work_queue` at a time.
#pragma once

#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/work_queue.hpp"

namespace casty::detail {

/// Returns the behavior that the last handler has returned. Only a failure of the journal throws.
[[nodiscard]] task<behavior_base> run_turn_of_work(entity_state& state, command_batch& batch,
                                                   work_queue& queue);

}  // namespace casty::detail
