/// @file
/// Handles an `entity_task`. Deliveries and wake-ups wait for their turn in the `work_queue`.
/// Receipts, erasures and the orders of operators run at once.
#pragma once

#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/work_queue.hpp"

namespace casty::detail {

/// Returns the next behavior, like `command_batch::run`.
///
/// @param posted  Null: the timer of an actor without a wake list. It outlives the coroutine.
[[nodiscard]] task<behavior_base> serve_task(entity_state& state, command_batch& batch,
                                             work_queue& queue, const work_queue::task_ptr& posted);

}  // namespace casty::detail
