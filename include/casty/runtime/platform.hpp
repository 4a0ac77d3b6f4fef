/// @file
/// The platform: interfaces through which an actor system accesses time, threads and random
/// numbers. Simulations and tests replace the default platform; all other code is the same.
///
/// These virtual functions are called per activation, per timer and per wait, but not per message.
#pragma once

#include <cstdint>

#include "casty/core/duration.hpp"

namespace casty {

/// A monotonic clock.
/// @thread  Any.
class clock {
 public:
  virtual ~clock() = default;
  /// The time since a fixed moment. Never decreases.
  [[nodiscard]] virtual duration now() const noexcept = 0;
  /// The time since 1970, which may jump in both directions. The default is the system clock.
  [[nodiscard]] virtual duration wall_time() const noexcept;
};

/// A source of random numbers, for jitter and for schedulers that choose the next actor at random.
/// @thread  One at a time.
class random {
 public:
  virtual ~random() = default;
  /// Uniformly distributed over all 64-bit numbers.
  [[nodiscard]] virtual std::uint64_t next() noexcept = 0;
};

/// The workers of a system, as its scheduler sees them. Each worker runs its own actors.
class worker_loop {
 public:
  virtual ~worker_loop() = default;
  /// Runs worker number `worker` until the system terminates. Each worker needs its own thread.
  virtual void run(unsigned worker) noexcept = 0;
  /// Ends the current turns after the messages that are being handled, so that no actor occupies
  /// its worker for long. Call it about every millisecond while `run` has work, from any thread.
  ///
  /// @returns  False if the previous call has already asked all of these turns to end, and none of
  ///           them has ended.
  virtual bool interrupt_turns() noexcept { return false; }
  /// Runs one turn of an actor of the worker. Returns false if there was nothing to do.
  virtual bool step(unsigned worker) noexcept = 0;
  /// True when the worker has ended: the system is terminating, and all actors of the worker have
  /// stopped.
  [[nodiscard]] virtual bool has_ended(unsigned worker) const noexcept = 0;
  /// True while the worker has nothing to do: no message waits, and no actor has work. Call it on
  /// the thread that steps the worker.
  [[nodiscard]] virtual bool is_idle(unsigned /*worker*/) const noexcept { return false; }
  /// The time at which the next timer of the worker expires; `duration::max()` if there is none.
  [[nodiscard]] virtual duration next_due(unsigned worker) const noexcept = 0;
};

/// A source of I/O events, such as a network, which workers poll between turns.
class io_driver {
 public:
  virtual ~io_driver() = default;
  /// Handles pending events without waiting. Returns false if there were none, or if another thread
  /// is handling them.
  virtual bool poll() noexcept = 0;
  /// Like `poll`, but waits for events until `deadline` or `interrupt`. May return false
  /// immediately if another thread is handling them.
  virtual bool wait(duration deadline) noexcept = 0;
  /// Ends the current `wait`, or the next one. From any thread.
  virtual void interrupt() noexcept = 0;
};

/// Provides the threads of the workers, and decides which actor runs next.
class scheduler {
 public:
  virtual ~scheduler() = default;

  /// The number of workers, at least 1. Constant.
  [[nodiscard]] virtual unsigned workers() const noexcept = 0;
  /// Starts the workers, which run until `stop`.
  virtual void start(worker_loop& loops) = 0;
  /// Runs one more worker with this number on a dedicated thread, for actors that block. Returns
  /// false if the scheduler does not provide such a thread; then these actors share the workers.
  /// From any thread.
  ///
  /// @throws  `casty::error` with unavailable if the thread cannot be started. The spawn fails.
  [[nodiscard]] virtual bool add(unsigned /*worker*/) { return false; }
  /// Waits until all loops have ended. Returns false if some are still running at `deadline`.
  virtual bool stop(duration deadline) noexcept = 0;

  /// Ends the current `park` of the worker, or its next one. From any thread.
  virtual void wake(unsigned worker) noexcept = 0;
  /// Suspends the worker's thread until `wake` or `deadline`. Called on this thread.
  virtual void park(unsigned worker, duration deadline) noexcept = 0;
  /// Sets the driver that the first worker polls when it is idle. Null removes the driver: after
  /// the call, the worker no longer uses it. A scheduler may leave the polling to other threads.
  virtual void set_io_driver(io_driver* /*from*/) noexcept {}
  /// Polls the driver without waiting. Called by the first worker between turns.
  virtual void poll() noexcept {}
  /// True if `park` of the first worker waits for events of the driver. Called by the first worker.
  [[nodiscard]] virtual bool has_io_driver() const noexcept { return false; }

  /// Blocks a thread that does not run actors while the atomic `word` equals `value`. Returns false
  /// if it still does at `deadline`. May return true early; the caller checks the word again.
  virtual bool wait(const std::uint32_t& word, std::uint32_t value, duration deadline) noexcept = 0;
  /// Ends the waits for `word`, after it has changed.
  virtual void notify(const std::uint32_t& word) noexcept = 0;

  /// A decision about the next turn: the index of the actor among the runnable ones, ordered by the
  /// time since when they are runnable, and the maximum number of its messages.
  struct turn {
    unsigned actor = 0;
    unsigned messages = UINT32_MAX;
  };
  /// True if the scheduler chooses each turn. Otherwise actors run in round-robin order, and each
  /// turn handles all messages that the actor had at its beginning. Constant.
  [[nodiscard]] virtual bool chooses() const noexcept { return false; }
  /// The argument is the number of runnable actors, counted only up to `choices_max`, so that the
  /// cost of a turn does not depend on their number.
  [[nodiscard]] virtual turn choose(unsigned /*runnable*/) noexcept { return {}; }
  static constexpr unsigned choices_max = 64;
};

/// The interfaces on which an actor system runs. They are not owned, and must outlive the system.
struct platform {
  casty::clock* clock = nullptr;
  casty::scheduler* scheduler = nullptr;
  casty::random* random = nullptr;
};

}  // namespace casty
