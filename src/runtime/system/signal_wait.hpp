/// @file
/// Waits for SIGINT or SIGTERM.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

namespace casty::detail {

/// Makes SIGINT and SIGTERM end a process with the id 1, like any other process. The kernel drops
/// the signals for which that process has no handler. Handlers of the program stay in place.
void let_signals_end_first_process() noexcept;

/// Handles SIGINT and SIGTERM while it exists. Afterwards they end the process again, so that a
/// second signal ends a program that hangs while it stops.
class signal_wait {
 public:
  signal_wait();

  /// Returns when a signal arrives, or after `interrupt`.
  void run();
  /// @thread  Any.
  void interrupt();

 private:
  boost::asio::io_context context_{1};
  boost::asio::signal_set signals_;
};

}  // namespace casty::detail
