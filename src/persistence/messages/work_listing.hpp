/// @file
/// The reminders and deliveries of an entity, as operators see and change them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "persistence/messages/message_format.hpp"

namespace casty::detail {

/// Nodes exchange it, like the next struct.
struct work_item {
  /// "reminder:KEY", "call:KEY", "delivery:INDEX" in the outbox, or "incoming:SENDER" for a held
  /// delivery.
  std::string name = {};
  std::string message = {};   // its type
  std::string state = {};     // waiting, unconfirmed, unanswered, failing or held
  wall_ms time = 0;           // of the next attempt; for a delivery, when it was added
  wall_ms interval = 0;       // of a reminder
  std::string receiver = {};  // of a delivery
};

struct work_listing {
  static constexpr std::size_t items_of_a_kind_max = 1000;

  std::vector<work_item> items = {};
  std::uint64_t left_out = 0;
};

}  // namespace casty::detail
