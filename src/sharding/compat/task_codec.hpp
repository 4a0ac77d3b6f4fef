/// @file
/// Encodes an `entity_task` as `shard_call::content`, for the nodes of releases 0.4 to 0.6.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/messages/entity_task.hpp"

namespace casty::sharding::compat {

/// The missing numbers are reserved: earlier releases use them for tasks that stay on their node.
enum class call_kind : std::uint8_t {
  delivery = 1,
  erasure = 2,
  publication = 5,
  order = 6,
  outcome = 8,
};

/// The meaning of a field depends on the kind; only `to_wire` and `from_wire` interpret them.
struct call_content {
  call_kind kind = call_kind::delivery;
  detail::received_mark mark = {};
  detail::stored_message message = {};
  std::uint64_t erasure_id = 0;
  std::vector<std::string> values = {};
  std::uint64_t epoch = 0;
};

struct older_task {
  detail::entity_task task;
  bool reads_times = false;  // the sender of a show can decode `work_listing::event_times`
};

/// Returns the bytes for `shard_call::content`, or nothing for a task that never leaves its node:
/// a wake-up, a receipt or a turn.
[[nodiscard]] std::optional<std::string> to_wire(detail::entity_task outgoing);

/// Returns nothing if the bytes are invalid, or have a kind that another node must not send.
[[nodiscard]] std::optional<older_task> from_wire(std::string_view bytes);

}  // namespace casty::sharding::compat
