/// @file
/// The slot of a `local_worker`: decides which thread runs its worker, and when.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "runtime/scheduler/local_workers.hpp"
#include "runtime/scheduler/loop_waker.hpp"
#include "runtime/services/loop_thread.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

/// Stale refs lead to an inbox for as long as the system runs. So the worker and its slot outlive
/// the `local_worker`, and the next one reuses them. Functions with an `id` do nothing once the
/// `local_worker` with that id has stopped.
///
/// Invariants:
///  1. A thread uses the worker only while it is the `runner_`, or while it holds the mutex and
///     there is no runner. The mutex is never held during code of the user.
///  2. Only the tenant's thread runs turns. While there is no actor, the timekeeper drains the
///     inbox, so that the system does not depend on the user's loop.
///  3. Each change ends with `settle`, at once or at the end of the current run. After it, either
///     the next sender calls `wake`, or the responsible thread has been notified.
///  4. The system exists while `worker_` is not null.
///
/// @thread  Any.
class local_slot final : public loop_duty,
                         public inbox_listener,
                         public std::enable_shared_from_this<local_slot> {
 public:
  local_slot(worker& served, worker_inbox& timekeeper) noexcept;

  /// False if the slot is in use.
  [[nodiscard]] bool open(std::uint64_t id, std::shared_ptr<local_wake> wake_call,
                          bool binds_caller, duration stop_timeout);
  /// 0 while the slot is vacant.
  [[nodiscard]] std::uint64_t id() const noexcept { return id_.load(); }

  // The functions of `local_worker`. `close` is its destructor.
  bool run_for(std::uint64_t id, duration budget);
  /// Follows a `local_run` that was refused. Returns true for the first time since a run.
  [[nodiscard]] bool repeat_request(std::uint64_t id) noexcept;
  void run(std::uint64_t id);
  void stop(std::uint64_t id) noexcept;
  void close(std::uint64_t id) noexcept;

  /// Null if the worker is stopping. Otherwise it does not end before `count_arrival` of its inbox.
  [[nodiscard]] worker* announce_spawn(std::uint64_t id) noexcept;
  /// Null if the worker is stopping, or has no thread that could run it.
  [[nodiscard]] worker* attended_worker() noexcept;
  /// The counters for a drain. Nothing while the worker runs, or has to run.
  [[nodiscard]] std::optional<worker_count> count(duration sleep_limit) noexcept;
  /// True while the termination should wait for the actors to stop. If the worker has no thread any
  /// more, the caller becomes its thread.
  [[nodiscard]] bool continue_termination() noexcept;
  /// Ends the use of the system. False if actors are left; then the system must not be destroyed.
  [[nodiscard]] bool detach() noexcept;
  /// One turn, for a scheduler that chooses the turns. False if there was nothing to do.
  bool step() noexcept;

  [[nodiscard]] std::optional<duration> serve() noexcept override;
  void wake() noexcept override;

 private:
  using slot_lock = std::unique_lock<std::mutex>;

  enum class phase : std::uint8_t {
    open,
    stopping,
    closing,   // a handler destroys the `local_worker`; the current or next run completes `close`
    orphaned,  // `close` has timed out; the timekeeper runs the remaining turns
  };
  // The state of one `local_worker`.
  struct tenant {
    phase state = phase::open;
    std::shared_ptr<loop_thread> thread;  // null until it is bound
    loop_waker waker;
    duration stop_timeout;
    bool awaits_children = false;  // its thread is in `await_stop`, and has nothing left to run
  };
  struct alarm : worker_timer {
    local_slot* slot = nullptr;
  };

  // The caller of these functions holds the mutex.
  [[nodiscard]] bool is_running() const noexcept { return runner_ != std::thread::id(); }
  [[nodiscard]] bool is_own_thread() const noexcept;
  [[nodiscard]] bool has_actors() const noexcept;
  [[nodiscard]] bool has_work() const noexcept;
  [[nodiscard]] bool has_stop_work() const noexcept;
  [[nodiscard]] bool is_due() const noexcept;
  [[nodiscard]] bool is_neglected() const noexcept;
  [[nodiscard]] bool is_run_by_timekeeper() const noexcept;
  [[nodiscard]] std::int64_t next_alarm() const noexcept;
  void bind_caller();
  void settle() noexcept;
  void vacate() noexcept;
  // These release the mutex for a while.
  bool run_once(slot_lock& lock, duration budget, bool runs_turns) noexcept;
  void run_and_close(slot_lock& lock, duration budget) noexcept;
  void take_over(slot_lock& lock);
  void await_stop(slot_lock& lock) noexcept;
  void request_run(slot_lock& lock) noexcept;
  void leave_if_detached(slot_lock& lock) noexcept;

  void on_alarm(worker& timekeeper) noexcept;
  bool step_for(std::uint64_t id, duration budget) noexcept;
  void step_until_stopped(std::uint64_t id, duration timeout) noexcept;

  worker_inbox& inbox_;
  worker_inbox& timekeeper_;
  const bool is_stepped_;  // the scheduler chooses the turns, and everything runs on one thread
  std::mutex mutex_;
  std::condition_variable run_ended_;
  worker* worker_;
  tenant tenant_;
  std::thread::id runner_;
  bool is_detached_ = false;
  alarm alarm_;                        // belongs to the timekeeper
  std::int64_t alarm_at_ = INT64_MAX;  // the next `on_alarm`; INT64_MIN: its message is on the way

  // Written under the mutex, and also read without it.
  std::atomic<std::uint64_t> id_ = 0;
  std::atomic<std::uint32_t> stops_ = 0;  // of tenants
  std::atomic<std::int64_t> run_deadline_ = 0;
  std::atomic<const loop_thread*> polling_thread_ = nullptr;  // of a tenant without `wake`
};

}  // namespace casty::detail
