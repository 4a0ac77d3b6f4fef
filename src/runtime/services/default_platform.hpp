/// @file
/// The default platform: worker threads, the steady clock, and futexes.
#pragma once

#include <atomic>
#include <memory>
#include <thread>
#include <vector>

#include "casty/runtime/platform.hpp"
#include "os/threads.hpp"
#include "runtime/services/loop_thread.hpp"

namespace casty::detail {

struct worker_thread;

/// Like `scheduler::wait` and `scheduler::notify`, but the waiting thread runs no local workers.
bool futex_wait(const std::uint32_t& word, std::uint32_t value, duration until) noexcept;
void futex_notify(const std::uint32_t& word) noexcept;

struct default_platform final : clock, scheduler, random {
  /// @param count  The number of worker threads; 0 for one per usable processor.
  explicit default_platform(unsigned count);
  ~default_platform() override;

  [[nodiscard]] platform as_platform() noexcept { return {this, this, this}; }

  [[nodiscard]] duration now() const noexcept override;
  [[nodiscard]] std::uint64_t next() noexcept override;

  [[nodiscard]] unsigned workers() const noexcept override;
  void start(worker_loop& loops) override;
  [[nodiscard]] bool add(unsigned worker) override;
  bool stop(duration until) noexcept override;
  void wake(unsigned worker) noexcept override;
  void park(unsigned worker, duration until) noexcept override;
  void set_io_driver(io_driver* from) noexcept override;
  /// From now on, this worker waits in the driver. Only the worker that has done so may call it.
  void pass_io_driver_to(unsigned worker) noexcept;
  void poll() noexcept override;
  [[nodiscard]] bool has_io_driver() const noexcept override;
  bool wait(const std::uint32_t& word, std::uint32_t value, duration until) noexcept override;
  void notify(const std::uint32_t& word) noexcept override;

 private:
  void run(unsigned worker);
  void interrupt_turns() noexcept;
  [[nodiscard]] bool have_all_parked_since(duration time) const noexcept;
  void begin_work() noexcept;
  [[nodiscard]] bool wait_for_io(worker_thread& thread, duration until) noexcept;

  // Never resized, because a sender may wake one thread while another is added. Null for threads
  // that do not exist yet.
  std::vector<std::unique_ptr<worker_thread>> threads_;
  const unsigned shared_;
  const os::thread_attributes attributes_;
  std::atomic<unsigned> io_worker_{0};
  worker_loop* loops_ = nullptr;
  std::atomic<std::uint32_t> running_{0};
  std::atomic<std::uint32_t> started_{0};  // so many of `threads_` do not change any more
  std::atomic<io_driver*> io_driver_{nullptr};
  std::atomic<std::uint32_t> io_driver_in_use_{0};  // threads that may be using it
  std::atomic<std::uint64_t> seed_;

  // Interrupts turns every 1 to 8 ms while a worker is not parked. Invariant: this thread sets
  // `is_resting_`, then reads `awake_`. A worker increments `awake_`, then reads `is_resting_`.
  // Both are sequentially consistent, so at least one of them sees the other.
  std::thread interrupter_;
  std::atomic<std::uint32_t> awake_{0};
  std::atomic<std::uint32_t> is_resting_{0};
  std::atomic<std::uint32_t> has_ended_{0};

  loop_waits loop_waits_;
};

}  // namespace casty::detail
