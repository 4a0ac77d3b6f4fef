/// @file
/// Reports a message that a handler of `behaviors::entity` has sent past its commit.
#pragma once

#include <cstdint>
#include <vector>

#include "casty/persistence/detail/entity_base.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

enum class handler_kind : std::uint8_t { command, event };

/// Logs one warning for each type of entity, kind of handler, and message. It ignores the entities
/// of `event_sourced`.
void report_escaped_effect(const entity_base& entity, handler_kind handler,
                           const message_operations& sent) noexcept;

/// Surrounds the call of a handler.
class effect_watch {
 public:
  effect_watch(const entity_base& entity, handler_kind handler) noexcept
      : entity_(&entity), handler_(handler) {}
  effect_watch(const effect_watch&) = delete;
  effect_watch& operator=(const effect_watch&) = delete;
  ~effect_watch() {
    if (sends_.first_sent() != nullptr) [[unlikely]] {
      report_escaped_effect(*entity_, handler_, *sends_.first_sent());
    }
  }

 private:
  const entity_base* entity_;
  handler_kind handler_;
  send_watch sends_;
};

/// Runs a plain command handler. One of `behaviors::event_sourced` may send, so it is not watched.
[[nodiscard, gnu::always_inline]] inline behavior_base run_watched(
    const command_handler& handler, entity_base& entity, void* message,
    std::vector<stored_value>& records) {
  if (handler.form == handler_form::older) {
    return handler.plain(entity, message, records);
  }
  const effect_watch watch(entity, handler_kind::command);
  return handler.plain(entity, message, records);
}

}  // namespace casty::detail
