/// @file
/// Messages that a behavior queues for itself, and that never reach a later behavior.
#pragma once

#include "runtime/state/cell.hpp"

namespace casty::detail {

/// Queues one message for its own actor. The message is dropped if the reminder is destroyed before
/// the actor takes it. It needs no capacity in a bounded mailbox.
///
/// @thread  The thread of the actor.
class reminder {
 public:
  explicit reminder(cell* actor) noexcept : actor_(actor) {}
  reminder(const reminder&) = delete;
  reminder& operator=(const reminder&) = delete;
  ~reminder();

  [[nodiscard]] bool is_queued() const noexcept { return queued_ != nullptr; }
  /// Queues `message` behind the mailbox. The reminder must not be queued.
  void queue_last(envelope* message);
  /// Like `queue_last`, but before the mailbox, as `handle_next` does.
  void queue_first(envelope* message);

 private:
  friend struct queued_reminder;

  [[nodiscard]] envelope* wrap(envelope* message);

  cell* actor_;
  envelope* queued_ = nullptr;
};

/// Queues a message before the mailbox, and behind unstashed messages. It keeps the id of the
/// current request, if it has the type of that request.
void handle_next(cell* actor, envelope* message);

/// Returns the message of a queued reminder. Null if the reminder has been destroyed.
[[nodiscard]] envelope* unwrap_reminder(envelope* queued) noexcept;

}  // namespace casty::detail
