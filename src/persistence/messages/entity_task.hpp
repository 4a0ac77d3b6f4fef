/// @file
/// `entity_task`: the work that casty itself sends to an entity, besides the user's commands.
///
/// Nodes exchange the structs that have a `stored_name`, so these gain fields only at their ends.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "persistence/messages/message_format.hpp"
#include "wire/fixed_name.hpp"

namespace casty::detail {

/// One attempt to deliver a message from the outbox of another entity.
struct delivery_task {
  static constexpr fixed_name stored_name{"casty.task.delivery"};

  received_mark mark = {};
  stored_message message = {};
  wall_ms added_at = 0;  // to the outbox; 0: it was stored without that time
};

/// The receiver has applied a delivery of this entity.
struct receipt_task {
  delivery_number number = {};
};

struct erasure_task {
  static constexpr fixed_name stored_name{"casty.task.erasure"};

  std::uint64_t id = 0;  // random; an erasure with the same id only waits for the first
};

/// The entity fires its due reminders, and reports its next work to its wake list.
struct wake_up_task {
  std::uint64_t list_id = 0;
};

/// Messages of one type from a topic.
struct publication_task {
  static constexpr fixed_name stored_name{"casty.task.publication"};

  std::string data_shard = {};  // the sender
  std::uint64_t epoch = 0;      // of the data shard
  stored_message label = {};    // the type of all values; its bytes are not used
  std::vector<std::string> values = {};
};

/// Nodes exchange these numbers. An entity refuses one that it does not know.
enum class operator_action : std::uint8_t { none, list, show, retry, drop, send, create, state };

/// An order of `casty entity`: see work_orders.hpp and data_orders.hpp.
struct operator_task {
  static constexpr fixed_name stored_name{"casty.task.operator"};

  [[nodiscard]] bool sends_message() const noexcept {
    return action == operator_action::send || action == operator_action::create;
  }
  [[nodiscard]] bool reads_state() const noexcept { return action == operator_action::state; }

  operator_action action = operator_action::none;
  std::string item = {};          // for retry and drop: the name of a `work_item`
  bool shows_all = false;         // for show: see `entity_view`
  std::string message_name = {};  // for send and create
  std::string json = {};          // of that message
};

/// The `work_queue` of the entity may run a turn.
struct turn_task {};

/// The outcome of a call to an outside service. The reply follows when the call is durably closed;
/// its `has_existed` tells whether this task has closed it.
struct outcome_task {
  static constexpr fixed_name stored_name{"casty.task.outcome"};

  std::string reminder_key = {};  // of the reminder that stores the open call
  stored_message message = {};
};

/// Nodes exchange these numbers.
enum class attempt_step : std::uint8_t {
  /// The entity stores a note. It replies with would_block if the call is a suspect, and with
  /// conflict if the call is closed or held, or if the runner is on another node.
  begins = 1,
  begins_alone = 2,  ///< the same for a suspect that has its turn
  ended = 3,         ///< without a crash, so the call is no longer a suspect
  withdrawn = 4,     ///< the note ends, but has proved nothing
  continues = 5,     ///< on a former owner, so the new owner waits
};

/// A runner tells the entity about an attempt of its call.
struct attempt_task {
  static constexpr fixed_name stored_name{"casty.task.attempt"};

  std::string reminder_key = {};
  attempt_step step = attempt_step::begins;
  std::uint64_t process = 0;  // of the runner: see `wake_host::process`
};

/// The entity takes its state from the `rebuilt_snapshot` of its type, and saves a snapshot.
struct rebuild_task {};

using entity_task =
    std::variant<delivery_task, receipt_task, erasure_task, wake_up_task, publication_task,
                 operator_task, turn_task, outcome_task, attempt_task, rebuild_task>;

}  // namespace casty::detail
