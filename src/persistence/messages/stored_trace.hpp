/// @file
/// The trace that a reminder or a delivery stores: see `stored_message::trace_mark`.
#pragma once

#include "persistence/messages/message_format.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::detail {

/// Later attempts have no trace, because a poison message is repeated without an end.
inline constexpr wall_ms traced_lateness_max = 3'600'000;
/// Ends the trace of handlers that set reminders or send deliveries in a cycle.
inline constexpr unsigned traced_hops_max = 32;

inline void store_current_trace(stored_message& message) {
  if (current_trace.is_active() && current_trace.hops() < traced_hops_max) [[unlikely]] {
    trace_context stored = current_trace;
    stored.flags += trace_context::one_hop;
    message.description.insert(0, stored_message::trace_mark + stored.text() + ' ');
  }
}

/// Only for a message that has a trace.
[[nodiscard]] inline trace_context stored_trace_of(const stored_message& message) noexcept {
  return parse_trace(std::string_view(message.description).substr(1, message.trace_bytes() - 2));
}

inline void drop_trace(stored_message& message) {
  message.description.erase(0, message.trace_bytes());
}

[[nodiscard]] inline stored_message without_trace(stored_message message) {
  drop_trace(message);
  return message;
}

}  // namespace casty::detail
