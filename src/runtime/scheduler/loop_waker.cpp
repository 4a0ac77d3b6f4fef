#include "runtime/scheduler/loop_waker.hpp"

#include <algorithm>
#include <exception>

#include "runtime/services/loop_thread.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

constexpr duration wake_retry_interval = duration::milliseconds(100);
// Work that waits this long for the first run suggests that the program has no loop for it.
constexpr duration first_run_patience = duration::seconds(5);

}  // namespace

std::int64_t loop_waker::next_request(std::int64_t due) const noexcept {
  if (is_requested_) {
    return INT64_MAX;
  }
  if (has_function()) {
    return std::max(due, retry_at_);
  }
  return has_run_ ? INT64_MAX : (duration::nanoseconds(due) + first_run_patience).count();
}

bool loop_waker::note_refused_run() noexcept {
  is_requested_ = false;
  retry_at_ = (loop_thread::now() + wake_retry_interval).count();
  return !std::exchange(is_refused_, true);
}

bool loop_waker::request_run(std::unique_lock<std::mutex>& lock) noexcept {
  const std::shared_ptr<local_wake> called = wake_;
  const bool is_retry = std::exchange(retry_at_, 0) != 0;
  is_requested_ = true;
  lock.unlock();
  const system_services& system = worker::current()->system;
  bool has_thrown = false;
  try {
    if (called == nullptr) {
      system.log.write(log_level::warning,
                       "a local_worker has work, but no loop has run it; set its option wake, or "
                       "call run_for or run",
                       {});
    } else if (const std::lock_guard calling(called->mutex); called->call) {
      shared_function<void()>(called->call)();  // a copy, because the call may destroy the worker
    }
  } catch (...) {
    has_thrown = true;
    if (!is_retry) {
      system.log.write_exception(
          "the wake function of a local_worker has thrown, and will be called again",
          std::current_exception());
    }
  }
  lock.lock();
  if (!has_thrown || wake_ != called) {
    return false;
  }
  is_requested_ = false;
  retry_at_ = (loop_thread::now() + wake_retry_interval).count();
  return true;
}

}  // namespace casty::detail
