/// @file
/// The calls of an entity to the outside, from their command to their outcome.
///
/// An open call is one reminder, so failovers, snapshots and exports need no code for it. Each
/// firing sets it again, and offers the call to the runner of this node. A failed attempt therefore
/// needs no message, and a former owner stops trying when its offer expires.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "casty/persistence/detail/entity_kind.hpp"
#include "persistence/detail/command_batch.hpp"

namespace casty::detail {

/// @thread  The thread of the actor.
class outside_call {
 public:
  /// @throws  `casty::error` with unknown_type if the entity has no performer for the call.
  outside_call(const entity_base& entity, std::string reminder_key, stored_call stored);
  /// @throws  The same, and like `call_in`.
  outside_call(const entity_base& entity, const stored_reminder& reminder)
      : outside_call(entity, reminder.key, call_in(reminder)) {}

  [[nodiscard]] const std::string& reminder_key() const noexcept { return reminder_key_; }
  [[nodiscard]] const stored_call& stored() const noexcept { return stored_; }
  /// The reminder with the outcome, if no reply can come any more.
  [[nodiscard]] std::optional<stored_reminder> unanswered_at(wall_ms now) const;
  /// Sets the reminder, and offers the call after the commit. Returns the time of the reminder.
  ///
  /// @param is_short  The pause does not grow with the age of the call.
  wall_ms offer(command_draft& draft, system_services& system, bool is_short) const;

 private:
  [[nodiscard]] const performer& own_performer() const noexcept;
  [[nodiscard]] wall_ms last_reply_at() const noexcept;

  const entity_instance* instance_;
  std::string reminder_key_;
  stored_call stored_;
  std::size_t position_ = 0;  // of its performer
};

/// Handles the firing of the reminder, which was due at that time.
[[nodiscard]] task<void> offer_again(outside_call call, wall_ms due, entity_state& state,
                                     command_batch& batch);

}  // namespace casty::detail
