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
///  3. A message gets a position when it first leaves the stash for the front, and keeps it if it
///     is stashed again. So messages with a position are older than those in `rare_data::stash`.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "runtime/state/cell.hpp"

namespace casty::detail {

using envelopes_by_position = std::map<std::uint64_t, envelope*>;

/// @thread  The worker of the actor.
struct mailbox_front {
  // The actor takes its messages from these, in this order.
  envelopes_by_position released_urgent;
  envelope_queue urgent;
  envelopes_by_position released;

  envelopes_by_position restashed;  // the beginning of the stash
  std::uint64_t last_position = 0;
  // Not 0 if the current message was released. The placeholder returns once more to reset this.
  std::uint64_t current_position = 0;
  std::string_view current_type;

  envelope placeholder{};
  bool is_placed = false;

  /// Null if no message waits.
  [[nodiscard]] const envelope* next() const noexcept;
  [[nodiscard]] bool has_work() const noexcept {
    return current_position != 0 || next() != nullptr;
  }
};

/// Null if the actor has never needed a front.
[[nodiscard]] inline mailbox_front* find_front(const cell* actor) noexcept {
  return actor->rare == nullptr ? nullptr : actor->rare->front.get();
}
[[nodiscard]] mailbox_front& front_of(cell* actor);

/// Returns the position of the current message, if that was released and has the type of `message`.
/// Otherwise, and for further calls of the same handler, it returns 0.
[[nodiscard]] std::uint64_t take_position(const cell* actor, const envelope* message) noexcept;
/// Moves `earlier` to the beginning of `queue`.
void prepend_all(envelope_queue& queue, envelopes_by_position& earlier) noexcept;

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
