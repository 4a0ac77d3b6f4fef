/// @file
/// Waits for SIGINT or SIGTERM.
#pragma once

#include <chrono>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

namespace casty::detail {

/// Makes SIGINT and SIGTERM end a process with the id 1, like any other process. The kernel drops
/// the signals for which that process has no handler. Handlers of the program stay in place.
void let_signals_end_first_process() noexcept;

/// Handles SIGINT and SIGTERM while it exists. After `run`, SIGTERM has no effect, and SIGINT ends
/// a program that hangs while it stops.
class signal_wait {
 public:
  signal_wait();
  signal_wait(const signal_wait&) = delete;
  signal_wait& operator=(const signal_wait&) = delete;
  /// Waits until no repetition of the signal is expected any more.
  ~signal_wait();

  /// Returns when a signal arrives, or after `interrupt`. Call it once.
  void run();
  /// @thread  Any.
  void interrupt();

 private:
  // Asio leaves the default actions behind, so the last wait of a process restores the handlers
  // that the program had before the first one.
  class program_handlers {
   public:
    program_handlers();
    program_handlers(const program_handlers&) = delete;
    program_handlers& operator=(const program_handlers&) = delete;
    ~program_handlers();
  };

  void end_waiting() noexcept;

  program_handlers saved_;  // first, so that it outlives `signals_`
  boost::asio::io_context context_{1};
  boost::asio::signal_set signals_;
  bool is_waiting_ = true;
  std::chrono::steady_clock::time_point repetitions_end_;
};

}  // namespace casty::detail
