/// @file
/// A thread of the program that runs local workers, also while it waits for something else.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"

namespace casty::detail {

/// Work that only one thread may do.
class loop_duty {
 public:
  virtual ~loop_duty() = default;
  /// Does a part of the work. Returns the time of the next call, or nothing if the duty no longer
  /// belongs to the calling thread.
  [[nodiscard]] virtual std::optional<duration> serve() noexcept = 0;
};

/// @thread  Its own, except `signal` and `has_ended`.
class loop_thread {
 public:
  /// Null if `of_caller` was never called on this thread.
  [[nodiscard]] static loop_thread* current() noexcept;
  [[nodiscard]] static std::shared_ptr<loop_thread> of_caller();
  [[nodiscard]] static bool caller_has_duties() noexcept;
  /// The clock of the default platform. It needs no system, which may end during a wait.
  [[nodiscard]] static duration now() noexcept;

  void add(const std::shared_ptr<loop_duty>& duty);

  /// Serves the duties until `is_done()` or `deadline`, and returns the last result of `is_done`. A
  /// thread that changes this result calls `signal` afterwards.
  template <class Condition>
  bool serve_until(const Condition& is_done, duration deadline) noexcept {
    do {
      const std::uint32_t seen = signals_.load();
      if (is_done()) {
        return true;
      }
      serve_and_sleep(seen, deadline);
    } while (now() < deadline);
    return is_done();
  }
  /// One step of a wait for a condition that sends no signal. Only for the end of a worker or a
  /// system.
  static void serve_briefly() noexcept;

  void signal() noexcept;
  [[nodiscard]] bool has_ended() const noexcept { return has_ended_.load(); }

 private:
  void serve_and_sleep(std::uint32_t seen_signals, duration deadline) noexcept;
  void remove(const loop_duty* duty) noexcept;

  std::shared_ptr<loop_thread> self_;  // until the thread ends
  std::vector<std::weak_ptr<loop_duty>> duties_;
  // The thread sets `is_asleep_`, then reads `signals_`. `signal` uses the opposite order. All four
  // accesses are sequentially consistent, so one of the threads sees the other.
  std::atomic<std::uint32_t> signals_ = 0;
  std::atomic<bool> is_asleep_ = false;
  std::atomic<bool> has_ended_ = false;
};

/// The loop threads that are in `scheduler::wait`. A futex waits for only one word, so they sleep
/// on their signals, and this list forwards the notifications.
///
/// @thread  Any.
class loop_waits {
 public:
  bool wait(const std::uint32_t& word, std::uint32_t value, duration deadline) noexcept;
  void notify(const std::uint32_t& word) noexcept;

 private:
  std::atomic<std::uint32_t> count_ = 0;
  std::mutex mutex_;
  std::vector<std::pair<const std::uint32_t*, loop_thread*>> waits_;
};

}  // namespace casty::detail
