/// @file
/// The workers of an actor system, and the threads of blocking actors.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "casty/runtime/platform.hpp"
#include "casty/runtime/system.hpp"
#include "runtime/scheduler/local_workers.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

/// @thread  Any, except `run` and `step`, which the platform calls.
struct worker_pool : system_services, worker_loop {
  using system_services::system_services;

  void start_workers();

  void run(unsigned worker) noexcept override;
  bool interrupt_turns() noexcept override;
  bool step(unsigned worker) noexcept override;
  [[nodiscard]] bool has_ended(unsigned worker) const noexcept override;
  [[nodiscard]] bool is_idle(unsigned worker) const noexcept override;
  [[nodiscard]] duration next_due(unsigned worker) const noexcept override;

  /// Wakes the routing threads for which messages wait. Call it while a handler blocks: its worker
  /// may owe them a run.
  void wake_waiting_routing() noexcept;
  /// The number of workers that a scheduler runs. They have consecutive numbers.
  [[nodiscard]] std::size_t scheduled_count() const noexcept {
    const std::lock_guard lock(dedicated_mutex);
    return workers.size() + dedicated_workers.size();
  }

  /// The worker for the next top-level actor. Workers take turns; a worker that is busy with a long
  /// message is skipped. If all are, it is the worker whose message has begun last.
  [[nodiscard]] worker& next_worker() noexcept;
  /// Calls `use` while no worker can end. False if workers may have ended already.
  template <class Use>
  bool before_shutdown(const Use& use) {
    const std::lock_guard lock(dedicated_mutex);
    return !terminated.load(std::memory_order_acquire) && use();
  }
  /// Calls `use` with a worker whose thread runs one blocking actor and its children. False if the
  /// scheduler does not provide such a thread, or the system terminates.
  ///
  /// @throws  `casty::error` with unavailable if the thread cannot be started.
  template <class Use>
  bool on_dedicated_thread(const Use& use) {
    return before_shutdown([&] { return on_free_thread(use); });
  }
  /// Call it when a blocking actor has got no thread. If the reason is the scheduler's limit, it
  /// throws `casty::error` with unavailable. It does nothing if the scheduler has no dedicated
  /// threads at all, as in the test kit.
  void check_thread_limit() const;
  void release_thread(worker& dedicated_worker) noexcept override;
  /// The caller holds `dedicated_mutex`.
  [[nodiscard]] worker* add_dedicated_worker(worker_use use);

  [[nodiscard]] std::vector<worker*> all_workers() const;
  [[nodiscard]] actor_system::message_counts totals() const noexcept;
  /// Whether no message was queued, handled or on its way at some moment during the call. Messages
  /// for handlers that sleep beyond `sleep_limit` do not count.
  [[nodiscard]] bool is_quiet(duration until, duration sleep_limit);
  /// Returns the deadline for the end of the threads, which is `until` or earlier.
  [[nodiscard]] duration terminate_workers(duration until) noexcept;
  /// The worker of the timers is not counted.
  [[nodiscard]] std::uint32_t ended_workers() const noexcept { return ended_; }

  std::vector<std::unique_ptr<worker>> workers;
  // Workers of blocking actors, routing threads, and the worker of the timers. Workers do not end
  // while the lock is held.
  mutable std::mutex dedicated_mutex;
  std::vector<std::unique_ptr<worker>> dedicated_workers;
  std::vector<worker*> idle_dedicated_workers;
  std::atomic<std::uint32_t> idle{0};  // changes whenever a worker runs out of work
  std::atomic<std::uint32_t> watching_idle{0};
  std::atomic<bool> has_shards{false};  // see `worker::check_lap`
  const std::unique_ptr<local_workers> locals = std::make_unique<local_workers>(*this);
  // For network_worker.hpp.
  bool has_stepped_routing = false;  // the scheduler steps routing workers, and adds no others
  std::atomic<worker*> first_routing_thread{nullptr};
  std::atomic<unsigned> polling_worker{0};
  std::atomic<std::uint32_t> placed_shards{0};
  std::atomic<bool> has_logged_shared_routing{false};
  // The number of workers that request work. On its own cache line, because all workers read it.
  alignas(64) std::atomic<std::uint32_t> workers_wanting_work{0};

 protected:
  ~worker_pool() = default;

 private:
  template <class Use>
  bool on_free_thread(const Use& use) {
    worker* free = free_dedicated_worker();
    if (free == nullptr) {
      return false;
    }
    try {
      use(*free);
    } catch (...) {
      idle_dedicated_workers.push_back(free);
      throw;
    }
    return true;
  }
  [[nodiscard]] worker* free_dedicated_worker();
  [[nodiscard]] worker_inbox& start_timekeeper() noexcept override;
  [[nodiscard]] worker& worker_at(unsigned number) const noexcept;
  // All workers except the local ones.
  [[nodiscard]] std::vector<worker*> scheduled_workers() const;
  // A scheduler that steps the workers sees the local ones as a part of the first worker.
  [[nodiscard]] bool includes_locals(unsigned number) const noexcept {
    return number == 0 && !locals->empty();
  }

  std::atomic<std::uint32_t> next_worker_number_{0};
  std::atomic<std::uint32_t> ended_{0};  // workers whose threads have ended
  std::atomic<bool> has_reached_thread_limit_{false};
};

/// Every system has a pool: `engine` derives from it.
[[nodiscard]] inline worker_pool& pool_of(system_services& system) noexcept {
  return static_cast<worker_pool&>(system);
}

}  // namespace casty::detail
