/// @file
/// `reminders_of`: reads the stored reminders of an event-sourced actor from its journal.
///
/// Includes cereal.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/detail/stored_message.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/runtime/system.hpp"

namespace casty::testkit {

namespace detail {
[[noreturn]] void throw_other_message(std::string_view stored, std::string_view wanted);
}  // namespace detail

/// A reminder, as the journal has it.
struct reminder {
  std::string key;
  /// Of the next occurrence. It stays in the past while the handler fails.
  std::chrono::sys_time<std::chrono::milliseconds> due;
  std::chrono::milliseconds interval;  ///< 0: the reminder fires once
  casty::detail::stored_message stored;

  template <class Message>
  [[nodiscard]] bool is() const noexcept {
    return wire::is_titled<Message>(stored.name);
  }
  /// @throws  `casty::error` with unknown_type if the message has another type.
  template <class Message>
  [[nodiscard]] Message message() const {
    if (!is<Message>()) {
      detail::throw_other_message(stored.name, wire::label_of<Message>.name);
    }
    return wire::decode_stored<Message>(stored.label(), stored.view());
  }
};

/// The committed reminders of an actor, ordered by time and key. The actor need not run.
///
/// @param system  Waits for the journal.
/// @throws        `casty::error` with bad_argument if `entity_id` has never stored anything, so
///                that a misspelled name does not pass a test. Also the errors of the journal.
[[nodiscard]] std::vector<reminder> reminders_of(actor_system& system, const journal& store,
                                                 std::string_view entity_id);

}  // namespace casty::testkit
