/// @file
/// Encodes an `entity_task` for another node, in the format that releases 0.4 and 0.5 use.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/messages/entity_task.hpp"

namespace casty::detail {

/// The missing numbers are reserved: earlier releases use them for tasks that stay on their node.
enum class call_kind : std::uint8_t {
  delivery = 1,
  erasure = 2,
  publication = 5,
  order = 6,
  outcome = 8,
};

/// The record that nodes exchange, so new fields come last. The meaning of a field depends on the
/// kind; only `to_wire` and `from_wire` interpret them.
struct call_content {
  call_kind kind = call_kind::delivery;
  received_mark mark = {};
  stored_message message = {};
  std::uint64_t erasure_id = 0;
  std::vector<std::string> values = {};
  std::uint64_t epoch = 0;
};

/// Returns the bytes for `shard_call::content`, or nothing for a task that never leaves its node:
/// a wake-up, a receipt or a turn.
[[nodiscard]] std::optional<std::string> to_wire(entity_task outgoing);

/// Returns nothing if the bytes are invalid, or have a kind that another node must not send.
[[nodiscard]] std::optional<entity_task> from_wire(std::string_view bytes);

}  // namespace casty::detail
