/// @file
/// Handles an `entity_call`. Deliveries and wake-ups wait for their turn in the `work_queue`.
/// Receipts, erasures and the orders of operators run at once.
#pragma once

#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/work_queue.hpp"

namespace casty::detail {

/// Returns the next behavior, like `command_batch::run`.
///
/// @param call  Null: the timer of an actor without a wake list. It outlives the task.
[[nodiscard]] task<behavior_base> serve_call(entity_state& state, command_batch& batch,
                                             work_queue& queue, const work_queue::call_ptr& call);

}  // namespace casty::detail
