/// @file
/// `watched_thread`: a thread for work on a disk, whose owner does not wait for a disk that hangs.
#pragma once

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <thread>
#include <utility>

#include "runtime/services/thread_name.hpp"

namespace casty::detail {

/// A step that takes longer counts as stuck. It may contain several syncs of a busy disk.
inline constexpr std::chrono::milliseconds disk_step_timeout = std::chrono::seconds(10);

/// The beginning of the current step of a thread.
///
/// @thread  Any.
class thread_progress {
 public:
  void begin_step() noexcept { began_.store(clock::now(), std::memory_order_relaxed); }
  /// The thread waits for work.
  void become_idle() noexcept { began_.store(clock::time_point::max(), std::memory_order_relaxed); }
  [[nodiscard]] bool is_stuck(std::chrono::milliseconds timeout) const noexcept {
    return std::chrono::floor<std::chrono::milliseconds>(
               clock::now() - began_.load(std::memory_order_relaxed)) > timeout;
  }

 private:
  using clock = std::chrono::steady_clock;

  std::atomic<clock::time_point> began_ = clock::time_point::max();
};

/// The destructor waits for the thread, unless the thread is stuck or is the caller. The thread
/// then continues alone, so its work must own all that it uses.
class watched_thread {
 public:
  /// @param work  (thread_progress&) -> void. The thread destroys it, as its last step.
  template <class Work>
  watched_thread(std::chrono::milliseconds step_timeout, Work work) : step_timeout_(step_timeout) {
    std::promise<void> end;
    ended_ = end.get_future();
    thread_ = std::thread([progress = progress_, end = std::move(end),
                           owned = std::make_unique<Work>(std::move(work))]() mutable {
      name_this_thread("casty-journal");
      progress->begin_step();
      (*owned)(*progress);
      progress->begin_step();
      owned.reset();
      end.set_value();
    });
  }
  watched_thread(const watched_thread&) = delete;
  watched_thread& operator=(const watched_thread&) = delete;
  ~watched_thread() {
    if (thread_.get_id() != std::this_thread::get_id() && await_end()) {
      thread_.join();
    } else {
      thread_.detach();
    }
  }

 private:
  [[nodiscard]] bool await_end() const {
    while (ended_.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
      if (progress_->is_stuck(step_timeout_)) {
        return false;
      }
    }
    return true;
  }

  std::chrono::milliseconds step_timeout_;
  std::shared_ptr<thread_progress> progress_ = std::make_shared<thread_progress>();
  std::future<void> ended_;
  std::thread thread_;
};

}  // namespace casty::detail
