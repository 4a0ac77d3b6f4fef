/// @file
/// `local_worker`: runs actors on a thread of the program, such as the thread of a GUI, a game loop
/// or an `io_context`. Not part of `casty/actor.hpp`.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/detail/shared_function.hpp"
#include "casty/core/duration.hpp"
#include "casty/runtime/options.hpp"
#include "casty/runtime/system.hpp"

namespace casty {

namespace detail {
struct local_worker_state;
}  // namespace detail

/// The callback that `wake` posts to an event loop. It calls `local_worker::run_for` with the
/// budget of the options. It may outlive the worker and the system, and then does nothing.
///
/// It never throws. On a wrong thread, it logs that, and the system calls `wake` again later.
class local_run {
 public:
  // For the runtime.
  explicit local_run(detail::shared_function<void()> call) noexcept : call_(std::move(call)) {}

  void operator()() const { call_(); }

 private:
  detail::shared_function<void()> call_;
};

/// A function that takes a `local_run`, or nothing.
class wake_hook {
 public:
  wake_hook() noexcept = default;
  template <class Function>
    requires(!std::is_same_v<Function, wake_hook> &&
             (std::is_invocable_v<const Function&, const local_run&> ||
              std::is_invocable_v<const Function&>))
  wake_hook(Function function)
      : call_([held = std::move(function)]([[maybe_unused]] const local_run& run) {
          if constexpr (std::is_invocable_v<const Function&, const local_run&>) {
            (void)held(run);
          } else {
            (void)held();
          }
        }) {}

  [[nodiscard]] explicit operator bool() const noexcept { return static_cast<bool>(call_); }
  void operator()(const local_run& run) const { call_(run); }

 private:
  detail::shared_function<void(const local_run&)> call_;
};

/// Options of a `local_worker`.
struct local_worker_options {
  /// Requests a run from the event loop: `[&io](auto run) { asio::post(io, run); }`. The system
  /// calls it when a message has arrived, a timer is due or a run has left work, and then not again
  /// until the next run. It runs on a thread of the system, and must not block. If it throws, the
  /// system logs the exception and retries.
  wake_hook wake = {};
  /// The time limit of the `local_run` that `wake` receives.
  duration budget = duration::milliseconds(2);
  /// The worker belongs to the thread that first runs it, instead of the thread that constructs it.
  bool bind_on_first_run = false;
};

/// A worker whose thread the program provides. Its actors and their children never migrate:
///
///     casty::local_worker gui(system);
///     auto view = system.spawn(view_of(window), "view", {.on = &gui});
///     while (is_open) { gui.run_for(2ms); draw(); }
///
/// The actors also run while their thread waits in `future::get`, `drain`, `terminate` or another
/// blocking function of casty. Either the worker or its system may end first. A test system or a
/// simulation runs the worker like its other workers, and does not call `wake`.
///
/// @thread  `run` and `run_for` only on the worker's thread; the other functions on any.
class local_worker {
 public:
  /// @throws  `casty::error` with system_terminated. With would_block if the worker would belong to
  ///          a thread of a system. With bad_argument if the system has a custom scheduler that
  ///          does not choose the turns.
  explicit local_worker(actor_system& system, const local_worker_options& options = {});
  /// Stops the actors, and waits until they have stopped. `wake` is not called afterwards. If one
  /// of the worker's own handlers destroys it, the actors stop when that handler has returned.
  ///
  /// On another thread, the destructor waits for the worker's thread to stop the actors. It stops
  /// them itself if that thread has ended, or has not run the worker within the system's
  /// `shutdown_deadline`. A handler on another thread does not wait for actors that have children
  /// on other workers, because these children may need its thread.
  ~local_worker();

  local_worker(const local_worker&) = delete;
  local_worker& operator=(const local_worker&) = delete;

  /// Runs the actors until they are idle or `budget` has passed. It does not wait for messages, and
  /// does not interrupt a handler. A budget of zero handles at most one message. The call does
  /// nothing within a handler of this worker, or after the worker has stopped.
  ///
  /// @returns  True if work is left for another call.
  /// @throws   `casty::error` with bad_argument on a wrong thread, or with would_block on a thread
  ///           of a system.
  bool run_for(duration budget);
  /// Runs the actors until the worker has stopped, and sleeps while they are idle.
  ///
  /// @throws  Like `run_for`, and with would_block in any handler.
  void run();

  /// Requests the stop of all actors of the worker, and returns at once. Their queued messages
  /// become dead letters. The worker accepts no further actors.
  void stop() noexcept;
  /// True once all actors have stopped, after `stop` or the termination of the system.
  [[nodiscard]] bool has_stopped() const noexcept;

 private:
  friend class local_worker_id;

  detail::local_worker_state* state_;
};

}  // namespace casty
