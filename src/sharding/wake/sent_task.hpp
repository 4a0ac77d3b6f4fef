/// @file
/// An `entity_task` between nodes: one of its structs, with that struct's name and schema.
#pragma once

#include <optional>

#include "persistence/messages/entity_task.hpp"

namespace casty::sharding {

/// Returns nothing for a task that never leaves its node, such as a wake-up or a receipt.
[[nodiscard]] std::optional<detail::stored_message> task_for_peer(const detail::entity_task& task);

/// Skips the fields that a later release has added. Returns nothing if the bytes are invalid, or if
/// this release does not know the name.
[[nodiscard]] std::optional<detail::entity_task> task_from_peer(const detail::stored_message& sent);

}  // namespace casty::sharding
