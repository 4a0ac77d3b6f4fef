/// @file
/// Carries out the orders of `casty entity` on the stored work of an entity.
#pragma once

#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

/// The action of the `operator_task` is list, show, retry or drop. The `report` of its reply is a
/// `work_listing`: of all items, or of the changed one.
///
/// The entity is current, and its batch is closed.
[[nodiscard]] task<void> carry_out_order(entity_state& state, command_batch& batch,
                                         const open_task& posted);

}  // namespace casty::detail
