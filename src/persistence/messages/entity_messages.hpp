/// @file
/// Commits the reminders, deliveries and erasures of an entity, and handles its `entity_call`.
///
/// A journal commits one entity at a time. So the wake list is written first, and corrected later:
///
/// 1. The entity **announces** a commit that gives it earlier work, and waits for the grant.
/// 2. The list **wakes** the entity when its entry is due.
/// 3. The entity works, and **reports** its next time. Only a report postpones or removes an entry.
///
/// An actor that is not an entity of a shard has a timer in place of the list.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "casty/persistence/detail/entity_base.hpp"
#include "persistence/detail/command_batch.hpp"
#include "persistence/messages/command_draft.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

/// The entity must keep its address. A `command_batch` writes all changes.
///
/// @thread  The thread of the actor.
class entity_messages {
 public:
  explicit entity_messages(entity_base& entity);
  entity_messages(const entity_messages&) = delete;
  entity_messages& operator=(const entity_messages&) = delete;
  ~entity_messages();

  /// For an entity without `commands_per_write`. It is closed between two messages.
  [[nodiscard]] command_batch& single_batch() noexcept { return single_batch_; }

  // Recovery.
  void reset();
  /// Applies the next event of the entity. False if it is not about messages or an erasure.
  [[nodiscard]] static bool replay(entity_base& entity, const stored_value& event);
  void recovered();

  // A command.
  [[nodiscard]] command_draft new_draft() noexcept { return {entity_, state_.records}; }
  /// Of the handler that is running; null if there is none.
  [[nodiscard]] command_draft*& running_draft() noexcept { return running_draft_; }
  /// The command has joined the batch.
  void accept(command_draft& draft);
  void run_actions() noexcept;
  void log_refusal(const error& refusal) const;

  // A write.
  [[nodiscard]] bool needs_preparation() const;
  /// Announces the write. Returns its epoch for `persist_in`.
  [[nodiscard]] task<wake_grant> prepare();
  /// Appends the unwritten records.
  void seal(std::vector<stored_value>& events);
  /// Comes after the replies.
  void committed();

  // A snapshot.
  [[nodiscard]] bool allows_snapshot(std::uint64_t new_events) const noexcept;
  /// The events that replace all earlier ones. Each one needs a write of its own.
  ///
  /// @param others  Records of requests, which are written first.
  [[nodiscard]] std::vector<stored_value> stored_again(std::size_t others);

  [[nodiscard]] task<void> serve(const open_call* call);
  /// Deletes the erased data, unless the outbox or an export needs it.
  [[nodiscard]] task<void> finish_erasure();

 private:
  /// All that a recovery replaces.
  struct recovered_state {
    message_records records;  // with the unwritten ones
    std::vector<messages_record> unwritten;
    std::vector<std::uint64_t> receipts;  // they join the next write
    std::vector<shared_function<void()>> actions;
    bool erases = false;            // with the next write
    wall_ms announced = never_due;  // the entry in the list is not later
    std::uint64_t list = 0;         // 0: the entity has no ticket for its deliveries
    wake_ticket ticket;
    std::uint64_t recovered_index = 0;  // of the deliveries
    std::uint64_t blank_until = 0;      // a sequence number: see `messages_record::is_blank`
  };

  [[nodiscard]] wall_ms now() const noexcept { return whole_ms(wall_time_of(entity_)); }
  [[nodiscard]] wall_ms earliest_failure() const noexcept;
  [[nodiscard]] command_batch& batch() const noexcept { return *entity_.batch(); }
  [[nodiscard]] bool is_blank() const noexcept { return state_.blank_until == entity_.sequence_; }
  [[nodiscard]] bool has_level() const;
  [[nodiscard]] bool needs_ticket() const noexcept;
  /// `never_due` if the list wakes the entity early enough.
  [[nodiscard]] wall_ms unannounced_time() const noexcept;
  [[nodiscard]] bool can_finish_erasure() const noexcept;
  [[nodiscard]] wall_ms next_work() const noexcept;
  void set_own_timer(wall_ms due);
  void send_deliveries();
  void apply_erasure(std::uint64_t sequence);

  // In entity_calls.cpp.
  [[nodiscard]] task<void> make_current();
  [[nodiscard]] task<void> commit(messages_record record);
  // A record in the frame of the caller would not fit into a pooled block.
  [[nodiscard]] task<void> commit_receipts() { return commit({}); }
  [[nodiscard]] task<journal_status> handle(message_readers readers, const stored_message& message,
                                            command_draft& draft);
  [[nodiscard]] task<void> receive(const open_call& call);
  [[nodiscard]] task<void> wake_up(const open_call* call);
  [[nodiscard]] bool stage_corrections();
  [[nodiscard]] task<void> fire(message_readers readers, stored_reminder reminder);
  void report(const open_call& call);
  [[nodiscard]] task<void> erase(const open_call& call);

  entity_base& entity_;
  cell* self_;
  const wake_host* list_;  // null: the actor has a timer
  command_batch single_batch_;
  command_draft* running_draft_ = nullptr;
  duration timer_expires_at_;
  recovered_state state_;
};

}  // namespace casty::detail
