/// @file
/// `work_queue`: shares the time of an entity between its mailbox and its stored work.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "persistence/messages/wake_host.hpp"
#include "runtime/actor/reminder.hpp"

namespace casty::detail {

/// A backlog of deliveries or reminders can last for minutes, and callers wait for seconds. So
/// these tasks pass from the mailbox into this queue, which runs in **turns**. After a turn, the
/// mailbox gets three times as long. Either side may use the time that the other does not need.
///
/// Invariants:
///  - While work waits, a `turn_task` is in the mailbox, or a turn is running.
///  - A delivery waits once. Its copy takes its place. The outcome of a call counts as a delivery.
///
/// @thread  The thread of the actor.
class work_queue {
 public:
  using task_ptr = std::shared_ptr<const open_task>;
  /// It fires the reminders that were due at its beginning, and then reports.
  struct wake_up {
    std::vector<task_ptr> tasks = {};  // a timer has none
    std::optional<wall_ms> began_at = {};
  };

  /// @param commands  The number of messages in the protocol of the entity.
  work_queue(cell* actor, std::size_t commands) noexcept
      : actor_(actor), commands_(commands), behind_mailbox_(actor, true), first_(actor, true) {}
  work_queue(const work_queue&) = delete;
  work_queue& operator=(const work_queue&) = delete;
  ~work_queue() { fail_all(); }

  /// Takes a delivery, a wake-up or a turn from the mailbox. Null is the wake-up of a timer.
  ///
  /// @returns  True if a turn begins now. It must end with `end_turn` or `fail_all`.
  [[nodiscard]] bool take(const task_ptr& posted);
  /// Lets a turn that is due follow this command.
  void command_begins();

  /// Whether the turn has time and work for another step.
  [[nodiscard]] bool continues() const noexcept;
  /// Returns the delivery for this step, or null if it belongs to `open_wake_up`.
  [[nodiscard]] task_ptr begin_step();
  /// Null if there is none.
  [[nodiscard]] wake_up* open_wake_up() noexcept { return wake_up_ ? &*wake_up_ : nullptr; }
  void end_wake_up() noexcept { wake_up_.reset(); }
  /// Call it after the last write of the turn.
  void end_turn();
  /// The senders and the wake list repeat their tasks.
  void fail_all() noexcept;

 private:
  using delivery_table = std::map<std::pair<delivery_number, std::string>, task_ptr>;

  [[nodiscard]] bool empty() const noexcept { return order_.empty() && !wake_up_; }
  [[nodiscard]] duration now() const noexcept;
  [[nodiscard]] duration next_turn_at(duration time) const noexcept;
  void add(const task_ptr& posted);
  void wait_behind_mailbox();
  [[nodiscard]] envelope* make_turn() const;

  cell* actor_;
  std::size_t commands_;
  delivery_table deliveries_;
  std::list<delivery_table::iterator> order_;
  std::optional<wake_up> wake_up_;
  reminder behind_mailbox_;
  reminder first_;
  duration due_at_;    // of the next turn; within a turn, of this one
  duration began_at_;  // the turn
  unsigned steps_ = 0;
  bool has_commands_ = false;  // the mailbox may have more behind the queued turn
  bool prefers_wake_up_ = false;
};

}  // namespace casty::detail
