/// @file
/// Tells casty's internal messages from the messages of the program.
#pragma once

#include <string_view>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/detail/envelope.hpp"

namespace casty::detail {

/// True for a request that casty sends by itself, and repeats if it fails.
[[nodiscard]] constexpr bool is_own_request(std::string_view name) noexcept {
  return name == "data_request" || name == "part_request" || name == "get_entities" ||
         name == "edit_entities";
}

/// True for a message with which an actor of casty keeps itself going. It ends with that actor.
[[nodiscard]] inline bool is_own_impulse(const message_operations& type) noexcept {
  return type.is_own && type.name == "projection_step";
}

/// True for the reply of a journal. If its asker has stopped, the program has lost no message.
[[nodiscard]] constexpr bool is_journal_reply(const reply_operations& type) noexcept {
  const std::string_view name = type.name;
  return type.has_own_reply &&
         (name == "journal_status" || name == "event_page" || name == "event_stream_page" ||
          name == "entity_page" || name == "snapshot_result");
}

/// True if only types of the namespace `casty` have had this value of the label `message`.
[[nodiscard]] bool is_own_label(std::string_view name) noexcept;

}  // namespace casty::detail
