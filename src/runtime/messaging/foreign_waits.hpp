/// @file
/// The waits in which an actor meets the coroutines of other libraries:
///
///  - In a `foreign_wait`, a task awaits an awaitable of another library.
///  - In a `guest_wait`, a coroutine of another library awaits an awaitable of casty.
///
/// docs/decisions/0108-foreign-coroutines.md has the reasons for their rules.
#pragma once

#include <atomic>
#include <coroutine>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "casty/core/task.hpp"
#include "casty/runtime/detail/ask_awaiter.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

/// The actor whose turn runs on this thread, or null.
[[nodiscard]] inline cell* actor_in_turn() noexcept {
  return current_worker == nullptr ? nullptr : current_worker->running;
}

class foreign_wait : public std::enable_shared_from_this<foreign_wait> {
 public:
  foreign_wait(cell* actor, std::coroutine_handle<> task, task_promise_base& promise,
               const reply_operations& operations, bool is_cancellable);

  /// True while the library may use the memory of the task. If the library itself only waits for
  /// casty, nothing runs outside of the actor, and destroying the task cancels the wait.
  [[nodiscard]] bool is_held() const noexcept {
    return !has_returned() && !is_cancellable_ && guests == 0;
  }
  [[nodiscard]] bool has_returned() const noexcept { return phase_ == phase::returned; }
  /// True if the task will never resume. Any thread may call this.
  [[nodiscard]] bool is_cancelled() const noexcept { return is_cancelled_; }
  [[nodiscard]] bool keeps_frames() const noexcept { return !kept_frames_.empty(); }
  [[nodiscard]] std::string_view name() const noexcept { return name_; }

  /// Shows this wait to observers, unless the actor awaits something else.
  void show() const noexcept;
  /// Runs in the actor after the library has returned the handle.
  void complete() noexcept;
  /// Removes the wait from its actor.
  void close() noexcept;
  /// The task is never destroyed. So the thread that resumes the handle disposes of the result.
  void leak() noexcept;

  /// The suspended guests that the library's code has started during this wait.
  std::atomic<unsigned> guests = 0;

 private:
  friend class foreign_slot;
  friend void destroy_suspended(std::coroutine_handle<> frame, task_promise_base& promise) noexcept;
  class return_notice;

  // `offered` lasts during the library's `await_suspend`. Only the relay sets `returned`.
  enum class phase : std::uint8_t { offered, taken, returned };

  static relay relay_for_library(std::unique_ptr<return_notice> notice);
  [[nodiscard]] bool suspends(const task_promise_base& task) const noexcept;
  void discard_relay() noexcept;
  // Does nothing unless the library has resumed the handle, and no call has taken the result.
  void dispose_of_result() noexcept;

  actor_handle actor_;
  std::coroutine_handle<> task_;
  task_promise_base* promise_;
  std::string_view name_;
  bool is_cancellable_;
  bool is_resumed_ = false;  // written before `phase_` becomes `returned`
  std::atomic<bool> is_cancelled_ = false;
  std::atomic<bool> is_leaked_ = false;
  std::atomic<bool> has_result_ = false;  // from the library's resumption until it is taken
  result_disposal disposal_;              // set if the task has suspended
  std::atomic<phase> phase_ = phase::offered;
  ask_handle ask_;                  // its end wakes the actor; null once the wait is closed
  relay_handle relay_;              // belongs to the library
  std::coroutine_handle<> wakeup_;  // calls `complete`
  std::vector<std::coroutine_handle<>> kept_frames_;  // of tasks that were destroyed meanwhile
  foreign_waits* list_ = nullptr;
  std::list<std::shared_ptr<foreign_wait>>::iterator position_;
  std::shared_ptr<foreign_wait> outer_;  // the earlier `foreign_waits::current`, while `offered`
  std::shared_ptr<foreign_wait> slot_reference_;
};

class guest_wait : public std::enable_shared_from_this<guest_wait> {
 public:
  /// Begins the wait of `guest`, in the running actor if there is one.
  static std::shared_ptr<guest_wait> begin(std::coroutine_handle<> guest, guest_slot& slot);

  /// Adds the wait to its actor. Returns a handle for the actor's `resume_list`.
  [[nodiscard]] std::coroutine_handle<> enlist();
  /// Reports the end of a future or a blocked send. Any thread may call this.
  void notify(errc failure) noexcept;
  /// Resumes the guest in its actor.
  void complete() noexcept;
  /// Called at the end of the actor. If the result has arrived, the guest resumes without an actor.
  void leave_actor() noexcept;
  /// Removes the wait from its actor.
  void close() noexcept;

  /// True if a task awaits the guest, as far as casty can see.
  [[nodiscard]] bool is_part_of_task() const noexcept { return parent_ != nullptr; }
  [[nodiscard]] std::coroutine_handle<> wakeup() const noexcept { return wakeup_; }
  [[nodiscard]] std::optional<errc> outcome() const noexcept { return outcome_; }

  ask_state* future = nullptr;         // if the guest awaits one
  worker_inbox* timekeeper = nullptr;  // for `resumer::timekeeper`
  bool awaits_task = false;            // the task keeps `wakeup()`, even if the guest is destroyed

 private:
  friend void release_guest(guest_wait* wait) noexcept;
  struct arrival;

  // Only the first call returns true. It decides between resumption and cancellation.
  [[nodiscard]] bool claim() noexcept;
  void resume() noexcept;
  void resume_outside() noexcept;

  std::coroutine_handle<> guest_;
  actor_handle actor_;
  std::shared_ptr<foreign_wait> parent_;
  std::atomic<bool> is_claimed_ = false;
  std::optional<errc> outcome_;
  std::coroutine_handle<> wakeup_;  // calls `complete`
  foreign_waits* list_ = nullptr;
  std::list<std::shared_ptr<guest_wait>>::iterator position_;
  std::shared_ptr<guest_wait> slot_reference_;
};

/// The waits of one actor. Only the thread of the actor uses it.
struct foreign_waits {
  std::list<std::shared_ptr<foreign_wait>> tasks;
  std::list<std::shared_ptr<guest_wait>> guests;
  std::shared_ptr<foreign_wait> current;  // the wait for which a library's code is running

  // While the actor delays its stop or restart: see foreign_stop.hpp.
  worker_timer next_check;
  std::optional<duration> delayed_since;
};

[[nodiscard]] foreign_waits& foreign_waits_of(cell* actor);

/// Calls `wait->complete()` when it is resumed. `handle` is the member that owns this coroutine.
template <class Wait>
relay wakeup_of(std::shared_ptr<Wait> wait, std::coroutine_handle<>* handle) {
  *handle = nullptr;
  wait->complete();
  co_return;
}
void destroy_wakeup(std::coroutine_handle<>& handle) noexcept;

/// Withdraws the callback by which a future notifies its guest, unless it is being called.
void withdraw_guest(ask_state* future) noexcept;

/// The time at which a foreign wait began. Nothing if `block` belongs to another kind of wait.
[[nodiscard]] std::optional<std::int64_t> start_of_foreign_wait(const ask_state* block) noexcept;

}  // namespace casty::detail
