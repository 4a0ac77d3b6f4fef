/// @file
/// An actor system: starts its workers, waits until they are idle, and terminates them.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/runtime/options.hpp"
#include "casty/runtime/platform.hpp"
#include "runtime/scheduler/worker_pool.hpp"
#include "runtime/system/spawn_config.hpp"
#include "runtime/system/termination_hooks.hpp"

namespace casty::detail {

class signal_wait;

/// The metrics of all sinks of a system, or of all its readers of sources.
struct source_counts {
  std::atomic<std::int64_t> open = 0;
  std::atomic<std::uint64_t> elements = 0;
  std::atomic<std::uint64_t> broken = 0;
};

struct engine final : worker_pool {
  engine(const system_options& options, const casty::platform& requested);
  engine(const system_options& options, const casty::platform& requested,
         const system_setup& settled);
  ~engine();

  bool drain(duration deadline);
  bool terminate(duration deadline);
  /// Logs what the termination has lost since the last call.
  void report_losses();
  bool run_until_signal();
  void request_termination();
  using worker_pool::has_ended;
  /// After `terminate`: false if a thread still uses this object.
  [[nodiscard]] bool has_ended() const noexcept { return !has_left_threads_; }
  /// After `terminate`: waits for the handlers that have missed its deadline.
  ///
  /// @param caller  Its handler is not waited for. May be null.
  void outlast_handlers(const worker* caller);

  // For the steps of a termination.

  /// Messages for handlers that sleep beyond `sleep_limit` do not count.
  bool rest_within(duration timeout, duration sleep_limit);
  /// The label of the performer that blocks this thread of its own, or an empty text.
  [[nodiscard]] std::string performer_on(const worker& thread);
  void log_busy_once();

  duration shutdown_deadline;
  duration drain_timeout;
  std::shared_ptr<termination_hooks> hooks = std::make_shared<termination_hooks>();
  std::mutex receptionist_mutex;
  actor_handle receptionist;  // spawned when it is first needed, see receptionist.cpp
  source_counts sinks;
  source_counts readers;

 private:
  void finish_handlers(duration timeout);
  // Returns the time for the steps that follow the leave.
  [[nodiscard]] duration finish_before_leave(duration deadline);
  void stop_after_leave(duration until);
  [[nodiscard]] bool end_workers(duration until, duration deadline);
  // Returns the time that it has used of `timeout`.
  [[nodiscard]] duration finish_calls_and_jobs(duration timeout);
  // Logs the performers, if no other thread has missed the deadline.
  [[nodiscard]] bool leaves_only_performers(const std::vector<worker*>& all_workers);
  void log_busy();
  void interrupt_signal_waits();
  void log_unstopped(const std::vector<worker*>& all_workers, duration deadline) const noexcept;

  std::mutex terminate_mutex_;
  std::mutex signal_mutex_;
  std::vector<signal_wait*> signal_waits_;
  std::atomic<bool> is_termination_requested_{false};
  std::atomic<bool> has_left_threads_{false};  // a thread still runs an actor, and uses this object
  std::atomic<bool> has_left_only_performers_{false};
  std::atomic<bool> has_lost_messages_{false};
  bool has_logged_busy_ = false;
};

/// Every system is an engine.
[[nodiscard]] inline engine& engine_of(system_services& system) noexcept {
  return static_cast<engine&>(system);
}

}  // namespace casty::detail
