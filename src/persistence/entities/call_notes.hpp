/// @file
/// The note of an open call: it marks a running attempt, and counts the crashes during attempts.
///
/// The steps are those of `noted_attempt`. But the attempt runs outside of the entity, so its
/// runner reports its beginning and its end.
#pragma once

#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

/// Adds the next time of an open call to the next write, and keeps its note.
void stage_next_time(entity_messages& messages, stored_reminder call, wall_ms due);

/// Handles an `attempt_task`.
[[nodiscard]] task<behavior_base> take_attempt_step(entity_state& state, command_batch& batch,
                                                    const open_task& posted);

}  // namespace casty::detail
