/// @file
/// Messages that a behavior queues for itself, and that never reach a later behavior.
#pragma once

#include "runtime/state/cell.hpp"

namespace casty::detail {

/// In the `flags` of a queued reminder.
inline constexpr std::uint8_t work_flag = 64;

/// Queues one message for its own actor. The message is dropped if the reminder is destroyed before
/// the actor takes it. It needs no capacity in a bounded mailbox.
///
/// @thread  The thread of the actor.
class reminder {
 public:
  /// @param is_work  While it is queued, the actor is not idle. Otherwise a stop waits for it.
  explicit reminder(cell* actor, bool is_work = false) noexcept
      : actor_(actor), is_work_(is_work) {}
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
  bool is_work_;
};

/// Queues a message before the mailbox, and behind unstashed messages. It keeps the id of the
/// current request, if it has the type of that request. An urgent or released message returns to
/// the beginning of its queue in the `mailbox_front`.
void handle_next(cell* actor, envelope* message);

/// Returns the message of a queued reminder. Null if the reminder has been destroyed.
[[nodiscard]] envelope* unwrap_reminder(envelope* queued) noexcept;

}  // namespace casty::detail
