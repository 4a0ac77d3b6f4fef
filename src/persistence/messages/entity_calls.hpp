/// @file
/// The work of an entity for an `entity_call`: a wake-up, a delivery, a receipt or an erasure.
#pragma once

#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

/// A reminder or a delivery takes the path of a command. Its draft also has the end of the
/// reminder, or the mark of the delivery, so one write stores that with the events. Returns the
/// next behavior.
///
/// @param call  Null: the timer of an actor without a wake list.
[[nodiscard]] task<behavior_base> serve_call(entity_state& state, command_batch& batch,
                                             const open_call* call);

}  // namespace casty::detail
