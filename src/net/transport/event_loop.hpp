/// @file
/// The event loop of a transport: runs events of Asio and posted tasks, one after the other. A
/// thread of its own runs the loop, or other threads run it in its place: see `loop_ownership`.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "casty/core/duration.hpp"
#include "casty/runtime/platform.hpp"
#include "net/transport/loop_ownership.hpp"

namespace casty::net {

/// A task that runs soon, on the thread that runs the loop.
class deferred_task {
 public:
  virtual void run() = 0;

 protected:
  ~deferred_task() = default;
};

/// @thread  The thread that runs the loop, except where a function says otherwise.
class event_loop final : public io_driver {
 public:
  [[nodiscard]] boost::asio::io_context& context() noexcept { return context_; }

  /// @thread  Any.
  void post(std::function<void()> task);
  void defer(std::shared_ptr<deferred_task> task) { deferred_.push_back(std::move(task)); }
  /// Runs a task before the loop looks for events again. By then, a guest has run its actors, and
  /// their replies are written.
  void defer_until_poll(std::shared_ptr<deferred_task> task) {
    before_poll_.push_back(std::move(task));
  }

  /// The next waits also handle the other ready events, so that actors get the messages of all
  /// peers together. This costs a system call, which would delay a single message.
  void expect_batches() noexcept { batched_waits_ = 16; }

  /// Runs the loop until `stop`. Meanwhile other threads may run it in place of this one, through
  /// `io_driver`.
  void run();
  void run_for(duration span);
  /// @thread  Any.
  void stop() noexcept;

  // io_driver
  bool poll() noexcept override;
  bool wait(duration until) noexcept override;
  void interrupt() noexcept override;

 private:
  [[nodiscard]] bool take_from_owner(duration until) noexcept;
  bool run_calls();
  void prepare_poll();
  bool run_ready();
  bool spin_for_event();
  template <class CalledOff>
  void run_some(duration until, CalledOff is_called_off);
  void wake() noexcept;
  void wake_at(duration until);

  boost::asio::io_context context_{1};
  loop_ownership ownership_;
  std::atomic<bool> is_running_{false};

  std::mutex mutex_;
  std::vector<std::function<void()>> calls_;
  std::atomic<bool> has_calls_{false};
  std::atomic<bool> is_waiting_{false};      // for events: tasks and interrupts must wake it
  std::atomic<bool> is_interrupted_{false};  // ends the current wait, or the next one
  // Used only by the thread that runs the loop.
  boost::asio::steady_timer timer_{context_};
  duration wakes_at_ = duration::max();
  duration polled_at_ = {};
  unsigned batched_waits_ = 0;
  unsigned spin_backoff_ = 0;
  unsigned waits_until_spin_ = 0;
  std::vector<std::function<void()>> running_;
  std::vector<std::shared_ptr<deferred_task>> before_poll_;
  std::vector<std::shared_ptr<deferred_task>> deferred_;
  std::vector<std::shared_ptr<deferred_task>> running_tasks_;
};

}  // namespace casty::net
