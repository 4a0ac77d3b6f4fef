/// @file
/// The local workers of one actor system.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "casty/core/detail/shared_function.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

class local_slot;

/// The `wake` of a `local_worker`. Its mutex is held during a call, so that the destructor can wait
/// for the call.
struct local_wake {
  std::recursive_mutex mutex;
  shared_function<void()> call;
};

/// @throws  `casty::error` with would_block on a thread that a system has started.
void refuse_system_thread();

/// @thread  Any.
class local_workers {
 public:
  explicit local_workers(system_services& system) noexcept : system_(system) {}

  /// Opens a vacant slot, or a new one.
  ///
  /// @throws  `casty::error` with system_terminated.
  [[nodiscard]] std::shared_ptr<local_slot> open(std::uint64_t id,
                                                 const std::shared_ptr<local_wake>& wake,
                                                 bool binds_caller, duration stop_timeout);
  /// True if the system has never had a local worker.
  [[nodiscard]] bool empty() const noexcept { return is_empty_.load(std::memory_order_acquire); }
  [[nodiscard]] std::vector<worker*> workers() const;
  /// Those with a living thread that runs them.
  [[nodiscard]] std::vector<worker*> attended_workers() const;

  /// See `local_slot::announce_spawn`.
  ///
  /// @throws  `casty::error` with system_terminated or bad_argument.
  [[nodiscard]] worker& announce_spawn(std::uint64_t id);
  /// Notes that an actor of a local worker has a parent or child on another worker.
  void note_split_family() noexcept { has_split_families_ = true; }

  /// Appends the counters for a drain. False if a worker runs, or has to run.
  [[nodiscard]] bool count(duration sleep_limit, std::vector<worker_count>& counts) const;
  /// Stops all workers, and waits for those whose loops can still run. Returns the deadline for the
  /// rest of the termination.
  [[nodiscard]] duration terminate(duration deadline) noexcept;
  /// False if actors are left; then the system must not be destroyed.
  [[nodiscard]] bool detach() noexcept;
  [[nodiscard]] bool have_stopped() const noexcept;

  /// For a scheduler that chooses the turns: one turn of a local worker, or of `shared`.
  bool step_with(worker& shared) noexcept;

 private:
  [[nodiscard]] std::vector<std::shared_ptr<local_slot>> slots() const;

  system_services& system_;
  mutable std::mutex mutex_;  // locked before the mutex of a slot
  std::vector<std::unique_ptr<worker>> workers_;
  std::vector<std::shared_ptr<local_slot>> slots_;
  std::atomic<bool> is_empty_ = true;
  std::atomic<bool> has_split_families_ = false;
};

/// While it exists, a local worker does not end, so that it adopts the actors that are sent to it.
class local_spawn {
 public:
  local_spawn(local_workers& workers, std::uint64_t id) : home_(workers.announce_spawn(id)) {}
  local_spawn(const local_spawn&) = delete;
  local_spawn& operator=(const local_spawn&) = delete;
  ~local_spawn();

  [[nodiscard]] worker& home() const noexcept { return home_; }

 private:
  worker& home_;
};

}  // namespace casty::detail
