/// @file
/// Carries out `casty entity --send` and `casty dump --states` in an entity.
///
/// For both functions, the entity is current, and its batch is closed.
#pragma once

#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

/// Runs the message of an `operator_task` as a command, and replies with a `send_report` after the
/// commit. The action "send" requires that the entity exists, and "create" does not. Only a failure
/// of the journal throws.
[[nodiscard]] task<void> run_sent_message(entity_state& state, command_batch& batch,
                                          const open_task& posted);

/// Replies with a `state_report`.
[[nodiscard]] task<void> report_state(entity_state& state, const open_task& posted);

}  // namespace casty::detail
