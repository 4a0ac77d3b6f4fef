/// @file
/// The one path of a command through an entity: handler, write, replies, snapshot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "casty/core/behavior.hpp"
#include "casty/core/task.hpp"
#include "persistence/detail/batch_trace.hpp"
#include "persistence/detail/entity_state.hpp"
#include "runtime/actor/reminder.hpp"
#include "runtime/messaging/held_replies.hpp"
#include "runtime/state/system_message.hpp"

namespace casty::detail {

/// No reply may leave before the events that it depends on are durable, and a busy entity should
/// not wait for the journal once for each command. So each command joins a batch, which holds its
/// records and replies until one write has stored them all. By default, a batch has one command:
/// see `event_sourcing::commands_per_write`.
///
/// A batch opens with the first command that stores something, and closes when its write begins.
///
/// Invariants, between two messages of the entity:
///  - The state of the entity includes the events of the batch; its sequence number does not. So
///    neither a recovery nor a snapshot begins while the batch is open.
///  - An open batch holds the replies of all commands since it opened. A closed one holds nothing.
///  - An open batch has an `end_of_batch` in the mailbox.
///
/// A function or its task throws `casty::error` if the journal has failed. All held replies fail,
/// too.
///
/// @thread  The thread of the actor.
class command_batch {
 public:
  /// A batch is written when it has this size. A command of this size is written alone. So a write
  /// of several commands has less than twice this size, which a replicated journal accepts.
  static constexpr std::size_t full_bytes = std::size_t{1024} * 1024;

  /// A batch is also written when it has been open for this long, because it holds replies. That is
  /// short beside the default of `wait_max`, and long beside a write.
  static constexpr duration open_time_max = duration::milliseconds(250);

  /// A reminder or a delivery. The caller has chosen it by the current state, so no recovery may
  /// come between.
  struct stored_command {
    command_draft* draft;
    journal_status failure = {};  // of the handler; the actor continues
  };

  command_batch(entity_state& state, std::uint32_t commands_max);
  command_batch(const command_batch&) = delete;
  command_batch& operator=(const command_batch&) = delete;
  /// Begins to write an open batch, because an entity that ends cannot wait for the journal.
  ~command_batch();

  [[nodiscard]] bool is_open() const noexcept { return commands_ != 0; }
  /// Handles a command, and writes the batch if the command ends it. Returns the next behavior.
  /// A task without a frame has ended with `same`. Most commands need none: two frames would cost
  /// an entity in memory a fifth of its instructions.
  [[nodiscard]] task<behavior_base> run(void* message, const command_handler& handler,
                                        stored_command* stored = nullptr);
  /// Call one of them after `run`. If the command has left actions that wait for the write, its
  /// message lives until they have run. The first function then returns true.
  [[nodiscard]] bool keep_command(envelope* command) {
    if (!has_new_actions_) [[likely]] {
      return false;
    }
    keep_message({command, [](envelope* kept) { discard(kept); }});
    return true;
  }
  void keep_message(std::shared_ptr<void> message) {
    if (std::exchange(has_new_actions_, false)) {
      state_->messages().add_action(shared_function<void()>([kept = std::move(message)] {}));
    }
  }
  /// Writes an open batch, and sends its replies.
  [[nodiscard]] task<void> write();
  /// Like `write`, and also for the records that `entity_messages` has got without a command.
  [[nodiscard]] task<void> write_messages();
  /// Writes an open batch, and then recovers if that is necessary.
  ///
  /// @param is_needed  See `entity_log::recover`.
  [[nodiscard]] task<void> make_current(replay_demand is_needed = nullptr);
  /// Makes the entity write the batch, and then handle `command`.
  void write_before(envelope* command);
  /// The draft of the handler that is running. Most commands need none, so the first call makes it.
  ///
  /// @throws  `casty::error` with bad_argument unless that handler has a context for it.
  [[nodiscard]] command_draft& draft();

  [[nodiscard]] task<errc> save_snapshot();
  /// Deletes the data of an erased entity, unless its outbox, a projection or an export needs it.
  /// A long history takes several calls.
  [[nodiscard]] task<void> finish_erasure();

 private:
  struct decision;
  class handler_call;
  using open_append = decltype(std::declval<pending<journal_status>>().outcome());
  /// The steps of a command that are left when it must wait.
  struct remaining_steps {
    open_append append{nullptr};
    bool awaits_append = false;
    bool writes = false;
    bool erases = false;
    bool is_traced = false;  // the replies belong to this command alone
  };
  /// Only for batches of several commands. This `reminder` is a message in the mailbox, not a
  /// stored one.
  struct queued_ends {
    reminder
        behind_mailbox;  // may stay queued when a batch closes early; it then ends the next one
    reminder before_coroutine;
    std::int64_t opened_at_ns = 0;
  };

  [[nodiscard]] cell* actor() const noexcept { return state_->log().actor(); }
  [[nodiscard]] bool lacks_place() const noexcept {
    return !is_open() && state_->log().lacks_place();
  }
  // The steps of `run`, in their order.
  [[nodiscard]] task<behavior_base> run_waiting(void* message, const command_handler& handler,
                                                stored_command* stored);
  [[nodiscard]] task<bool> prepare_handler(const ask_state* ask, bool is_stored);
  [[nodiscard]] task<behavior_base> conclude(decision& made);
  [[nodiscard]] task<behavior_base> conclude_alone(decision made);
  [[nodiscard]] task<behavior_base> join_and_write(decision& made);
  void join(decision& made);
  [[nodiscard]] bool is_time_over() noexcept;
  [[nodiscard]] task<behavior_base> finish(remaining_steps steps, behavior_base next);

  // The steps of `write`.
  [[nodiscard]] bool has_large_reply() const;
  [[nodiscard]] held_replies take_replies() noexcept;
  [[nodiscard]] task<std::uint64_t> prepare_write(held_replies& replies);
  [[nodiscard]] open_append begin_write(std::uint64_t epoch);
  void end_write(result<journal_status>&& reply, held_replies& replies, bool is_traced);
  void fail_write(result<journal_status>&& reply, held_replies& replies);
  void drop_write() noexcept;

  void check_invariants() const noexcept;
  [[nodiscard]] envelope* make_end() const;

  entity_state* state_;
  std::vector<stored_value> records_;
  held_replies replies_;
  batch_trace trace_;
  std::unique_ptr<queued_ends> ends_;
  decision* may_draft_ = nullptr;  // of the running handler
  std::uint32_t commands_max_;
  std::uint32_t commands_ = 0;
  std::uint32_t bytes_ = 0;  // a command counts with `full_bytes` at most
  // The tells that were handled and await their commit. The command that begins the write is not
  // among them: if it is lost, the runtime counts it as a dead letter.
  std::uint32_t finished_tells_ = 0;
  bool is_sharded_;
  bool has_new_actions_ = false;  // of the last command, whose message is not kept yet
};

/// Lets a coroutine await the result of `command_batch::run`.
[[nodiscard]] task<behavior_base> with_frame(task<behavior_base> started);

/// Whether the actor handles no further message with its present behavior.
[[nodiscard]] inline bool is_last_behavior(const behavior_base& next) noexcept {
  return next.operations() != nullptr || next.as_outcome() == outcome::stopped ||
         next.as_outcome() == outcome::restart;
}

}  // namespace casty::detail
