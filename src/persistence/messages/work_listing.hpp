/// @file
/// The reminders and deliveries of an entity, as operators see and change them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "persistence/messages/message_format.hpp"

namespace casty::detail {

/// Nodes exchange it, like the next structs, so new fields come last.
struct shown_value {
  static constexpr fixed_name stored_name{"casty.report.value"};

  stored_message value = {};  // only its name, if the reply has no room for it
  std::uint64_t bytes = 0;
  std::uint64_t sequence = 0;  // of an event
};

struct work_item {
  static constexpr fixed_name stored_name{"casty.report.item"};

  /// "reminder:KEY", "call:KEY", "delivery:INDEX" in the outbox, or "incoming:SENDER" for a held
  /// delivery.
  std::string name = {};
  std::string message = {};   // its type
  std::string state = {};     // waiting, unconfirmed, unanswered, failing, held or ended
  wall_ms time = 0;           // of the next attempt; for a delivery, when it was added
  wall_ms interval = 0;       // of a reminder
  std::string receiver = {};  // of a delivery
  std::string reason = {};    // of its last failure, if known; for "drop", the consequence
  shown_value content = {};   // only for "show"
  bool is_dropped = false;    // an operator has ended this call
};

struct work_listing {
  static constexpr fixed_name stored_name{"casty.report.work"};
  static constexpr std::size_t items_of_a_kind_max = 1000;

  std::vector<work_item> items = {};
  std::uint64_t left_out = 0;

  // Only for "show".
  std::string entity = {};  // in the journal
  std::uint64_t records = 0;
  bool is_blank = false;                 // see `messages_record`
  shown_value state = {};                // without a name if it is not serializable
  std::vector<shown_value> events = {};  // the last ones of the user
  /// For each event, as by `seconds_of`.
  std::vector<std::int64_t> event_times = {};
};

}  // namespace casty::detail
