/// @file
/// Exchanges tasks and their results with nodes of releases 0.4 to 0.6.
///
/// Such a node reads a task from `shard_call::content`, and puts reports and the progress of an
/// erasure into `call_result::reason`. A task travels in only one form, because two copies of a
/// large message might not fit into a frame.
#pragma once

#include <optional>

#include "casty/sharding/detail/shard_parcel.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::sharding::compat {

/// Fills `content` and `reply_to` of the call, so that the result has the current form. False for
/// a task that never leaves its node.
[[nodiscard]] bool write_older_call(detail::system_services* system, detail::open_task& posted,
                                    detail::shard_call& call);

/// The reverse: the sender of the call gets the result in its form. Nothing if the call is invalid.
[[nodiscard]] std::optional<detail::open_task> read_older_call(detail::system_services* system,
                                                               detail::shard_call& call);

/// @param reads_times  See `older_task`.
/// @throws             `casty::error` if the report cannot be read, like the next function.
[[nodiscard]] detail::call_result result_for_older_node(detail::call_result current,
                                                        bool reads_times);
/// @param action  Of the task; none for an erasure.
[[nodiscard]] detail::call_result result_from_older_node(detail::call_result older,
                                                         detail::operator_action action);

}  // namespace casty::sharding::compat
