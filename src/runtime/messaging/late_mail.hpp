/// @file
/// Late mail: messages that reach an entity after it has begun to stop itself.
///
/// A caller can see the last reply of an entity, and send again, before the shard has learned of
/// the stop. That message has to start the next incarnation. So such an entity stops in two steps:
///
///  1. It notifies its shard, and keeps the messages that still arrive from there.
///  2. The shard sends no more, and acknowledges the notice behind all that it has sent. Then the
///     entity returns the kept messages, and ends.
#pragma once

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// For a message that has arrived at an actor that is `ending`.
inline void keep_late_or_drop(worker& receiver, envelope* message) noexcept {
  rare_data* const rare = message->actor->rare;
  if ((message->flags & envelope::from_shard) != 0 && rare != nullptr && rare->returns_late_mail) {
    receiver.count_own_message();
    rare->late_mail.push(message);
  } else {
    receiver.to_dead_letters(message, dead_letter_reason::stopped);
  }
}

}  // namespace casty::detail
