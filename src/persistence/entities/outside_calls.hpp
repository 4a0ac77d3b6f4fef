/// @file
/// The calls of an entity to the outside, from their command to their outcome.
///
/// An open call is stored as one reminder, so failovers, snapshots and exports need no code for it.
/// Each firing offers the call to the runner of this node, and stores its next time. The runner
/// tracks the attempts, and decides the outcome: see tracked_call.hpp.
#pragma once

#include <cstddef>
#include <string>

#include "casty/persistence/detail/entity_kind.hpp"
#include "persistence/detail/command_batch.hpp"
#include "persistence/entities/call_runner.hpp"
#include "persistence/messages/entity_waker.hpp"

namespace casty::detail {

/// @thread  The thread of the actor.
class outside_call {
 public:
  /// @throws  `casty::error` with unknown_type if the entity has no performer for the call.
  outside_call(const entity_base& entity, std::string reminder_key, stored_call stored);
  /// @throws  The same, and like `call_in`.
  outside_call(const entity_base& entity, const stored_reminder& reminder)
      : outside_call(entity, reminder.key, call_in(reminder)) {}

  [[nodiscard]] const stored_call& stored() const noexcept { return stored_; }
  /// Whether the runner is a child of the actor, as with `stored_in`.
  [[nodiscard]] bool has_own_runner() const noexcept;
  /// The time at which the last attempt has timed out.
  [[nodiscard]] wall_ms last_reply_at() const noexcept;
  /// The outcome for a call without a reply.
  ///
  /// @throws  `casty::error` if the program cannot read the call.
  [[nodiscard]] stored_message unanswered() const;
  /// The time of the next firing. It has a random part.
  [[nodiscard]] wall_ms next_time(const entity_waker& waker, wall_ms now) const;
  /// Returns the action that offers the call, which must follow a commit.
  ///
  /// @throws  Like `unanswered`.
  [[nodiscard]] shared_function<void()> offer(wall_ms now, wall_ms next_time, bool is_first) const;

 private:
  [[nodiscard]] const performer& own_performer() const noexcept;

  cell* actor_;
  const entity_instance* instance_;
  std::string reminder_key_;
  stored_call stored_;
  std::size_t position_ = 0;  // of its performer
};

/// Handles the firing of an open call. A write must follow.
///
/// @throws  Like `outside_call` and its functions. It has then staged nothing.
void offer_again(entity_state& state, const stored_reminder& open);
/// Only the runner that knows the call reacts.
void notify_runners(const entity_base& entity, const call_notice& notice);

}  // namespace casty::detail
