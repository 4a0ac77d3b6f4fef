/// @file
/// Delays the stop or restart of an actor while another library holds the handle of its task.
///
/// casty cannot cancel the library's operation, which may use the task's frame, the message and the
/// state. So the actor waits for the handle. If that takes too long, the actor stops, and leaks
/// this memory. A function that returns false has arranged another turn of the actor.
#pragma once

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// The precondition of the other functions.
[[nodiscard]] inline bool has_foreign_waits(const cell* actor) noexcept {
  return actor->rare != nullptr && actor->rare->foreign != nullptr;
}

/// Completes the waits that have ended, without resuming a task. Returns true if no library can
/// use the suspended handler, or a task that was destroyed.
[[nodiscard]] bool settle_foreign_waits(cell* actor) noexcept;

/// True if the restart can continue. After the time limit, it requests a stop instead.
[[nodiscard]] bool may_continue_restart(worker& worker, cell* actor) noexcept;
/// True if the stop can continue. After the time limit, it takes the suspended handler, the
/// behavior and the interceptors from the actor, so that they are never destroyed.
[[nodiscard]] bool may_continue_stop(worker& worker, cell* actor) noexcept;

}  // namespace casty::detail
