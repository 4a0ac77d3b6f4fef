/// @file
/// `noted_attempt`: finds the stored message that crashes processes, and holds it.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "persistence/detail/command_batch.hpp"

namespace casty::detail {

/// A stored message that ends its process would run again on the next owner, and end that one, too.
/// No handler can catch that, so the attempt must be stored before it begins: see `attempt_note`.
///
///  1. The first crash leaves no note, because the usual path writes none.
///  2. After a failure of the shard's owner, each message that was due by then gets a note.
///  3. A message whose note has survived is a suspect. It runs while no other suspect runs on the
///     node, so a message that only ran at the same time is cleared.
///  4. If that note survives, too, the message is held.
///
/// Invariant: the handler of a suspect runs only while its note is durable.
///
/// @thread  The thread of the actor.
class noted_attempt {
 public:
  /// @param subject  Identifies the message.
  noted_attempt(entity_state& state, command_batch& batch, std::string key, attempt_note subject)
      : state_(&state), batch_(&batch), key_(std::move(key)), note_(std::move(subject)) {}

  /// Whether a message that has been due since that time may need an attempt of this kind.
  [[nodiscard]] static bool may_be_needed(const entity_messages& messages, wall_ms due) noexcept;

  /// False if the message is held. The draft of its handler removes the note.
  [[nodiscard]] task<bool> begin(wall_ms due);
  /// Call it after the handler. It waits for the commit, or removes the note.
  [[nodiscard]] task<void> end(bool has_failed);

 private:
  [[nodiscard]] task<void> store_note();
  [[nodiscard]] task<void> wait_for_turn();

  entity_state* state_;
  command_batch* batch_;
  std::string key_;
  attempt_note note_;
  std::optional<reply_to<bool>> turn_;  // of a suspect
};

/// Whether work that was due at that time may have crashed the former owner of its shard.
[[nodiscard]] bool predates_failure(const entity_messages& messages, wall_ms due) noexcept;
/// Counts the crash of the process that has left the note with this key. If that proves the message
/// to be poison, it stores a hold, which ends by `latest_end`, and returns true.
[[nodiscard]] task<bool> count_crash(entity_state& state, command_batch& batch, std::string key,
                                     attempt_note& note, wall_ms latest_end);

}  // namespace casty::detail
