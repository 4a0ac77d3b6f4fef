/// @file
/// Reads a task from `shard_call::content`. A client of release 0.7 always sends its tasks there,
/// and a member of that release does so until it has the gossip of all other members.
#pragma once

#include <optional>
#include <string_view>

#include "persistence/messages/entity_task.hpp"

namespace casty::sharding::previous {

/// The sender of an operator's command in this form could not read its report.
inline constexpr const char* refusal_of_command =
    "this node runs casty 0.7, and does not know all members yet; try again";

/// Returns nothing for invalid bytes, and an empty `operator_task` for each operator's command.
[[nodiscard]] std::optional<detail::entity_task> task_in(std::string_view bytes);

}  // namespace casty::sharding::previous
