/// @file
/// Asks the event loop of a `local_worker` for a run.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "runtime/scheduler/local_workers.hpp"

namespace casty::detail {

/// Calls `wake` once between two runs, and retries a call that throws. Without a `wake`, it warns
/// once if work waits in vain for the first run.
///
/// @thread  Any that holds the mutex of the slot.
class loop_waker {
 public:
  loop_waker() noexcept = default;
  explicit loop_waker(std::shared_ptr<local_wake> wake) noexcept : wake_(std::move(wake)) {}

  [[nodiscard]] bool has_function() const noexcept { return wake_ != nullptr; }
  /// The time for the next `request_run`, if the worker has work at `due`. INT64_MAX for never.
  [[nodiscard]] std::int64_t next_request(std::int64_t due) const noexcept;
  /// Runs on the timekeeper. It releases `lock` for a while, so the waker of a later `local_worker`
  /// may be assigned meanwhile. Returns true if it needs a retry.
  [[nodiscard]] bool request_run(std::unique_lock<std::mutex>& lock) noexcept;
  void note_run() noexcept {
    is_requested_ = false;
    has_run_ = true;
    is_refused_ = false;
  }
  /// The loop has called back on a wrong thread. Returns true for the first time since a run.
  [[nodiscard]] bool note_refused_run() noexcept;

 private:
  std::shared_ptr<local_wake> wake_;
  bool is_requested_ = false;  // and no run has followed
  bool has_run_ = false;
  bool is_refused_ = false;
  std::int64_t retry_at_ = 0;  // not 0 if the last call has thrown, or was in vain
};

}  // namespace casty::detail
