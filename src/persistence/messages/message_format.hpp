/// @file
/// The event `casty.messages`: changes of the reminders, the outbox and the received marks of an
/// entity. Journals contain these structs, so new fields come last.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/detail/stored_message.hpp"
#include "casty/persistence/journal.hpp"
#include "wire/fixed_name.hpp"

namespace casty::detail {

/// Milliseconds since 1970, in UTC.
using wall_ms = std::int64_t;
inline constexpr wall_ms never_due = INT64_MAX;
inline constexpr wall_ms retry_pause_min = 1000;
inline constexpr wall_ms retry_pause_max = 600'000;

[[nodiscard]] constexpr wall_ms whole_ms(duration span) noexcept {
  return span.count() / 1'000'000;
}
/// The next attempt waits for a quarter of the time since the first one.
[[nodiscard]] constexpr wall_ms time_of_retry(wall_ms first, wall_ms now) noexcept {
  return now + std::clamp((now - first) / 4, retry_pause_min, retry_pause_max);
}
/// The delay of a timer. It ends within 10 s, because the wall clock may jump.
[[nodiscard]] constexpr duration delay_until(wall_ms due, duration wall_time) noexcept {
  return std::clamp(duration::milliseconds(due) - wall_time, duration(), duration::seconds(10));
}

/// The number of an announcement in a wake list. Later ones are greater. All zero: none.
struct wake_ticket {
  static constexpr fixed_name stored_name{"casty.ticket"};

  std::uint64_t epoch = 0;
  std::uint64_t count = 0;

  friend auto operator<=>(const wake_ticket&, const wake_ticket&) = default;
};
[[nodiscard]] constexpr wake_ticket older_ticket(wake_ticket one, wake_ticket other) noexcept {
  return one == wake_ticket() || other == wake_ticket() ? std::max(one, other)
                                                        : std::min(one, other);
}

/// Grows with the deliveries of one sender in one wake list.
struct delivery_number {
  static constexpr fixed_name stored_name{"casty.delivery_number"};

  std::uint64_t list = 0;  // the id of the list; 0 until the delivery is written
  wake_ticket ticket = {};
  std::uint64_t index = 0;  // orders the open deliveries of the sender

  friend auto operator<=>(const delivery_number&, const delivery_number&) = default;
};

struct stored_reminder {
  static constexpr fixed_name stored_name{"casty.reminder"};

  std::string key = {};
  stored_message message = {};
  wall_ms due = 0;
  wall_ms interval = 0;  // 0: it fires once
  wall_ms retry_at = 0;  // 0: its handler has not failed

  [[nodiscard]] wall_ms fires_at() const noexcept { return std::max(due, retry_at); }
};

struct stored_delivery {
  static constexpr fixed_name stored_name{"casty.delivery"};

  std::string type = {};  // of the receiver
  std::string id = {};
  stored_message message = {};
  delivery_number number = {};
  wall_ms added_at = 0;
};

/// The last delivery of a sender that the entity has applied.
struct received_mark {
  static constexpr fixed_name stored_name{"casty.received"};

  std::string sender = {};
  delivery_number number = {};
  wake_ticket floor = {};  // all senders of the list have stored the receipts for lower tickets
};

/// An entity stores it before a stored message that may have crashed the former owner of its shard,
/// and removes it with the result. So a note that a later process finds shows another crash.
///
/// It is stored as a reminder that is never due.
struct attempt_note {
  static constexpr fixed_name stored_name{"casty.note"};

  // The message: a reminder has its `due`, and a delivery its number.
  wall_ms due = 0;
  delivery_number number = {};
  std::string message = {};   // the name of its type
  std::uint64_t process = 0;  // that has begun an attempt; 0: the message is held, or was
  std::uint32_t crashes = 0;  // in noted attempts
  wall_ms held_until = 0;     // also the end of the pause of a large call, which is no hold

  /// The first crash has left no note, so this is the third one.
  [[nodiscard]] bool proves_poison() const noexcept { return crashes >= 2; }
};
/// Begins the keys of notes. Reminders of users cannot have it.
inline constexpr std::string_view note_prefix{"\0casty.note/", 12};
[[nodiscard]] std::string note_key_of_reminder(std::string_view key);
/// A sender has one delivery under way to each receiver.
[[nodiscard]] std::string note_key_of_sender(std::string_view sender);
[[nodiscard]] stored_reminder as_reminder(std::string key, const attempt_note& note);
/// @throws  `casty::error` with corrupt or schema_mismatch.
[[nodiscard]] attempt_note note_in(const stored_reminder& stored);

/// An open call to the outside is a reminder with this message. Each firing offers the call to its
/// runner, and stores its next time. An outcome that cannot be handled takes its place.
struct stored_call {
  static constexpr fixed_name stored_name{"casty.call"};

  stored_message call = {};
  wall_ms began = 0;
  wall_ms deadline = never_due;  // for the beginning of attempts
};
/// Precedes the key of a call in that of its reminder. Reminders of users cannot have it.
inline constexpr std::string_view call_prefix{"\0casty.call/", 12};
[[nodiscard]] bool is_open_call(const stored_reminder& reminder) noexcept;
/// @throws  `casty::error` with corrupt or schema_mismatch.
[[nodiscard]] stored_call call_in(const stored_reminder& reminder);
/// The name of a reminder for operators: "reminder:KEY" or "call:KEY".
[[nodiscard]] std::string item_of_reminder(std::string_view key);

/// Applying it again changes nothing.
struct messages_record {
  static constexpr fixed_name stored_name{"casty.messages"};

  std::vector<stored_reminder> reminders = {};
  std::vector<std::string> ended_reminders = {};
  std::vector<stored_delivery> deliveries = {};
  std::vector<std::uint64_t> confirmed = {};  // indexes of deliveries
  std::vector<received_mark> marks = {};
  std::uint64_t erasure_id = 0;  // of the last request to erase the entity
  bool ends_erasure = false;     // all data before the last `casty.erased` is deleted
  bool is_blank = false;         // the entity has no events of its own, or only erased ones
};

// The sizes that count for limits.
[[nodiscard]] std::size_t bytes_of(const stored_reminder& reminder) noexcept;
[[nodiscard]] std::size_t bytes_of(const stored_delivery& delivery) noexcept;
[[nodiscard]] std::size_t bytes_of(const received_mark& mark) noexcept;

[[nodiscard]] stored_value messages_event(const messages_record& record);
/// Empty for another event.
///
/// @throws  `casty::error` with corrupt or schema_mismatch.
[[nodiscard]] std::optional<messages_record> messages_in(const stored_value& event);
/// The event `casty.erased`. As a snapshot, it replaces the snapshots before that event.
[[nodiscard]] stored_value erased_event();
[[nodiscard]] bool is_erased_event(const stored_value& event);
/// True for these two types. After any other last event, an entity has events of its own.
[[nodiscard]] bool may_leave_blank(const stored_type& last_event) noexcept;

struct decoded_message {
  std::size_t position;  // in the protocol
  std::unique_ptr<void, void (*)(void*)> message;
};
/// @throws  `casty::error` with unknown_type, schema_mismatch or corrupt.
[[nodiscard]] decoded_message read_message(message_readers readers, const stored_message& stored);

}  // namespace casty::detail
