/// @file
/// The front of a mailbox: urgent messages, and those that `ctx.unstash` has released.
///
/// They wait in queues of their own, and one placeholder in the mailbox stands for all of them. So
/// a turn needs no check for them, and an actor with such messages never has an empty mailbox.
///
/// Invariants:
///  1. Between turns, the placeholder is in the mailbox if the front `has_work`. Only the
///     recovery and the queued reminders of an entity precede it.
///  2. A turn may hold a part of the mailbox. So code that changes the front during a turn sets the
///     flag `yielding`, and the end of the turn calls `put_first`.
#pragma once

#include <cstdint>

#include "runtime/state/cell.hpp"

namespace casty::detail {

/// @thread  The worker of the actor.
struct mailbox_front {
  // The actor takes from these queues in this order.
  envelope_queue released_urgent;
  envelope_queue urgent;
  envelope_queue released;

  envelope placeholder{};
  bool is_placed = false;
  // The current message was released. The placeholder returns once more to reset this.
  bool is_replaying = false;
  // Released messages that are stashed again form the beginning of the stash, up to this one.
  envelope* last_restashed = nullptr;

  [[nodiscard]] envelope_queue& next_queue() noexcept {
    if (!released_urgent.empty()) {
      return released_urgent;
    }
    return urgent.empty() ? released : urgent;
  }
  [[nodiscard]] bool has_work() noexcept { return is_replaying || !next_queue().empty(); }
};

/// Null if the actor has never needed a front.
[[nodiscard]] inline mailbox_front* find_front(const cell* actor) noexcept {
  return actor->rare == nullptr ? nullptr : actor->rare->front.get();
}
[[nodiscard]] mailbox_front& front_of(cell* actor);

/// Adds the placeholder to the mailbox, if it is needed and missing.
void place_front(cell* actor) noexcept;
/// Moves `earlier` before the ordinary messages of the mailbox, and restores invariant 1.
void put_first(cell* actor, envelope_queue& earlier) noexcept;
/// Replaces the placeholder by its messages, for an actor that stops.
void dissolve_front(cell* actor) noexcept;
/// The number of waiting messages, with those of the front. Walks the lists, and stops at `most`.
[[nodiscard]] std::uint64_t mailbox_size(const cell& actor,
                                         std::uint64_t most = UINT64_MAX) noexcept;

inline void push_first(envelope_queue& queue, envelope* message) noexcept {
  envelope_queue single;
  single.push(message);
  queue.prepend(single);
}

/// Lets the end of the current turn move the placeholder before the messages that the turn returns.
inline void yield_to_front(cell* actor) noexcept {
  if (mailbox_front* const front = find_front(actor); front != nullptr && front->has_work()) {
    actor->flags |= yielding;
  }
}

}  // namespace casty::detail
