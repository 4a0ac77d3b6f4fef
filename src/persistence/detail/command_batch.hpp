/// @file
/// The commands that an entity has handled, and whose events it has not written yet: see
/// `event_sourcing::commands_per_write`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <vector>

#include "casty/core/behavior.hpp"
#include "casty/core/task.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "runtime/actor/reminder.hpp"
#include "runtime/messaging/held_replies.hpp"

namespace casty::detail {

/// A batch opens with the first command that has events, and closes when its write begins.
///
/// Invariants, between two messages of the entity:
///  - The state of the entity includes the events of the batch; its sequence number does not.
///  - An open batch holds the replies of all commands since it opened.
///  - An open batch has an `end_of_batch` in the mailbox.
///
/// The functions take the entity as an argument, because it moves after it has made its batch.
class command_batch {
 public:
  /// A batch is written when it has this size. A command of this size is written alone. So a write
  /// of several commands has less than twice this size, which a replicated journal accepts.
  static constexpr std::size_t full_bytes = std::size_t{1024} * 1024;

  /// @param end_tag  The position of `end_of_batch` in the protocol of the entity.
  command_batch(cell* actor, std::uint32_t commands_max, std::uint16_t end_tag) noexcept;

  [[nodiscard]] bool is_open() const noexcept { return !records_.empty(); }
  /// Handles a command, and writes the batch if the command ends it.
  [[nodiscard]] task<void> add(entity_base& entity, plain_command command);
  /// Writes an open batch, and sends its replies.
  ///
  /// @throws  `casty::error` if the journal has failed. All replies fail, too.
  [[nodiscard]] task<void> write(entity_base& entity);
  /// Makes the entity write the batch, and then handle `command`.
  void write_before(envelope* command);
  /// Begins to write an open batch for an entity that ends, and cannot wait for the journal.
  void write_last(entity_base& entity) noexcept;
  /// The behavior that the last command has returned.
  [[nodiscard]] behavior_base take_next() noexcept;

 private:
  // The result of one command, until it joins the batch.
  struct decision {
    explicit decision(cell* actor) noexcept : replies(actor) {}

    std::vector<stored_value> records;
    std::size_t bytes = 0;
    held_replies replies;
    behavior_base next{outcome::same};
    std::exception_ptr failure;  // of a handler
  };

  static void decide(entity_base& entity, const request_scope& request, plain_command command,
                     decision& made);
  void append(decision& made);
  [[nodiscard]] envelope* make_end() const;

  cell* actor_;
  std::uint32_t commands_max_;
  std::uint16_t end_tag_;
  std::uint32_t commands_ = 0;
  std::size_t bytes_ = 0;
  std::vector<stored_value> records_;
  held_replies replies_;
  behavior_base next_{outcome::same};
  // May stay queued when a batch closes early. It then ends the next batch.
  reminder behind_mailbox_;
  reminder before_coroutine_;
};

}  // namespace casty::detail
