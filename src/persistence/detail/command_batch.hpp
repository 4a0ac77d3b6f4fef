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

/// A batch opens with the first command that stores something, and closes when its write begins.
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

  /// A reminder or a delivery. The caller has chosen it by the current state, so no recovery may
  /// come between.
  struct stored_command {
    command_draft* draft;
    journal_status failure = {};  // of the handler; the actor continues
  };

  /// @param end_tag  The position of `end_of_batch` in the protocol of the entity.
  command_batch(cell* actor, std::uint32_t commands_max, std::uint16_t end_tag) noexcept;

  [[nodiscard]] bool is_open() const noexcept { return commands_ != 0; }
  /// Handles a command, and writes the batch if the command ends it.
  [[nodiscard]] task<void> add(entity_base& entity, void* message, command_handler handler,
                               stored_command* stored = nullptr);
  /// Writes an open batch, and sends its replies.
  ///
  /// @throws  `casty::error` if the journal has failed. All replies fail, too.
  [[nodiscard]] task<void> write(entity_base& entity);
  /// Like `write`, for records of `entity_messages` that no command has added.
  [[nodiscard]] task<void> write_messages(entity_base& entity);
  /// Makes the entity write the batch, and then handle `command`.
  void write_before(envelope* command);
  /// Begins to write an open batch for an entity that ends, and cannot wait for the journal.
  void write_last(entity_base& entity) noexcept;
  /// The behavior that the last command has returned.
  [[nodiscard]] behavior_base take_next() noexcept;
  [[nodiscard]] bool ends_entity() const noexcept;

 private:
  class decision;

  void append(entity_base& entity, decision& made);
  /// Writes the batch, and then a snapshot or an erasure that is due.
  [[nodiscard]] task<void> close(entity_base& entity, bool erases);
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
