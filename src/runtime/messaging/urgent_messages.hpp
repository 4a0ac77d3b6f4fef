/// @file
/// Urgent messages: their way into the front of a mailbox, and out of it.
#pragma once

#include "runtime/state/mailbox_front.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

/// True for an urgent message, and for an entry of a mailbox that carries one or will become one.
/// Timers are not covered: their entries do not refer to the message.
[[nodiscard]] bool is_urgent_entry(envelope* entry) noexcept;

/// The released messages of the class of `entry`.
[[nodiscard]] inline envelopes_by_position& released_like(mailbox_front& front,
                                                          envelope* entry) noexcept {
  return is_urgent_entry(entry) ? front.released_urgent : front.released;
}

/// Like `worker::deliver`, for an envelope of kind `urgent`.
void deliver_urgent(worker& worker, envelope* message) noexcept;
/// Like `worker::enqueue`, behind the waiting urgent messages.
void enqueue_urgent(worker& worker, cell* actor, envelope* entry) noexcept;
/// Makes the worker of `actor` read its inbox after its current handler, if it is another worker.
void interrupt_worker_of(const cell* actor) noexcept;

/// Moves the urgent ones of `entries`, which the actor has put off, before all waiting messages.
/// The caller then sets `yielding`, or calls `put_first`.
void return_urgent(cell* actor, envelope_queue& entries) noexcept;

/// Returns the entry for which a turn has reached the placeholder. Null if there is none.
[[nodiscard]] envelope* take_from_front(worker& worker, cell* actor) noexcept;

}  // namespace casty::detail
