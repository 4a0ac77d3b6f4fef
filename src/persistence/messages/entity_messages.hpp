/// @file
/// Commits the reminders, deliveries and erasures of an entity.
///
/// A journal commits one entity at a time. So the wake list is written first, and corrected later:
///
/// 1. The entity **announces** a commit that gives it earlier work, and waits for the grant.
/// 2. The list **wakes** the entity when its entry is due.
/// 3. The entity works, and **reports** its next time. Only a report postpones or removes an entry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "casty/runtime/log.hpp"
#include "persistence/log/entity_log.hpp"
#include "persistence/messages/command_draft.hpp"
#include "persistence/messages/entity_waker.hpp"

namespace casty::detail {

/// A reminder or a delivery must be stored with the events of its command, and must not be
/// forgotten while its entity sleeps. This class keeps their records until `command_batch` writes
/// them, and announces that write. stored_work.hpp runs them when they are due.
///
/// Invariants:
///  - `records` includes the unwritten ones.
///  - The entry in the wake list is not later than any written reminder.
///  - A delivery is written only with a ticket, and the floor of the list cannot pass that ticket.
///
/// @thread  The thread of the actor.
class entity_messages {
 public:
  /// The arguments are those of `entity_waker::of`.
  entity_messages(const entity_log& log, std::size_t commands);

  [[nodiscard]] const message_records& records() const noexcept { return state_.records; }
  [[nodiscard]] entity_waker& waker() const noexcept { return *waker_; }
  /// The entity has stored nothing but records of casty since its erasure.
  [[nodiscard]] bool is_blank() const noexcept { return state_.blank_until == log_->sequence(); }

  // Recovery.
  void reset();
  void replay(const messages_record& record, std::uint64_t sequence);
  /// The event with this number has erased the entity. It also follows a write that `erases`.
  void erased(std::uint64_t sequence);
  void recovered();

  // A command.
  [[nodiscard]] command_draft new_draft() noexcept { return {*waker_, state_.records}; }
  /// Of the handler that is running; null if there is none.
  [[nodiscard]] command_draft* running_draft() const noexcept { return running_draft_; }
  void set_running_draft(command_draft* draft) noexcept { running_draft_ = draft; }
  /// The command has joined the batch.
  void accept(command_draft& draft);
  /// `action` runs after the next write.
  void add_action(shared_function<void()> action) { state_.actions.push_back(std::move(action)); }
  void run_actions() noexcept;
  void log_refusal(const error& refusal) const;
  /// @param origin  The handler, or the address of the caller of `erase`.
  void log_erasure(std::string_view origin) const;
  /// Writes a line with the path of the actor, which names the type of an entity.
  void write_log(log_level level, std::string_view text, logger::fields fields) const;

  // Records without a command. `command_batch::write_messages` writes them.
  void stage(messages_record&& record);
  void stage(stored_reminder changed);
  /// Adds an empty record. `seal` puts the receipts into it, if there are any.
  void stage_receipts() { stage(messages_record()); }
  void stage_end_of_erasure();
  /// Corrects reminders after the clock has jumped back, or after the backoff has begun again, up
  /// to about `bytes_max`. False if there are none.
  [[nodiscard]] bool stage_corrections(std::size_t bytes_max);

  /// Ends a delivery. Its receipt joins the next record of messages; true if that must come now.
  [[nodiscard]] bool confirm(const delivery_number& number);
  /// The next write sends the delivery again, if it is the first one for its receiver.
  void hasten(const stored_delivery& delivery) { state_.records.hasten(delivery, waker_->now()); }
  [[nodiscard]] bool has_receipts() const noexcept { return !state_.receipts.empty(); }
  /// Ends a wake-up by the list with this id. All records are written.
  [[nodiscard]] entity_work report(std::uint64_t list);

  // A write.
  [[nodiscard]] bool needs_preparation() const;
  /// Announces a write that `needs_preparation`. The grant has its epoch.
  [[nodiscard]] task<wake_grant> prepare();
  /// Appends the unwritten records.
  void seal(std::vector<stored_value>& events);
  [[nodiscard]] bool erases() const noexcept { return state_.erases; }
  /// Comes after the actions, and after `erased`.
  void committed();

  /// Whether the shard allows the deletion of an erased entity now. Otherwise the waker has the
  /// reason, and brings the entity back later.
  [[nodiscard]] task<bool> prepare_deletion();
  /// The newest snapshot in the journal has this sequence number.
  void note_snapshot(std::uint64_t sequence) noexcept { state_.snapshot = sequence; }
  /// Whether the open erasure has saved its snapshot. Then only its events are left to delete.
  [[nodiscard]] bool is_deleting() const noexcept {
    return state_.snapshot != 0 && state_.snapshot == state_.records.erased_at();
  }

  // A snapshot.
  [[nodiscard]] bool allows_snapshot(std::uint64_t new_events) const noexcept;
  /// The events that replace all earlier ones. Each one needs a write of its own.
  ///
  /// @param others  Records of requests and keys, which are written first.
  [[nodiscard]] std::vector<stored_value> stored_again(std::size_t others);

 private:
  /// All that a recovery replaces.
  struct recovered_state {
    message_records records;  // with the unwritten ones
    std::vector<messages_record> unwritten;
    std::vector<std::uint64_t> receipts;  // they join the next record
    std::vector<shared_function<void()>> actions;
    bool is_sealed = false;         // the open write has records of messages
    bool erases = false;            // with the next write
    wall_ms announced = never_due;  // the entry in the list is not later
    std::uint64_t list = 0;         // 0: the entity has no ticket for its deliveries
    wake_ticket ticket;
    std::uint64_t recovered_index = 0;  // of the deliveries
    std::uint64_t blank_until = 0;      // a sequence number: see `messages_record::is_blank`
    std::uint64_t snapshot = 0;         // of the recovery, or of an erasure
  };

  [[nodiscard]] bool needs_ticket() const noexcept;
  /// `never_due` if the entity is woken early enough.
  [[nodiscard]] wall_ms unannounced_time() const noexcept;

  const entity_log* log_;
  command_draft* running_draft_ = nullptr;
  recovered_state state_;
  std::unique_ptr<entity_waker> waker_;
};

}  // namespace casty::detail
