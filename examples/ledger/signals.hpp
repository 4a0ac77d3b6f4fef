/// @file
/// Handles SIGINT and SIGTERM, so that the program can end cleanly, even while it waits for a file.
#pragma once

#include <chrono>
#include <csignal>
#include <semaphore>
#include <thread>

namespace ledger {

/// Thrown when a signal has interrupted a wait or a long loop.
struct interrupted {
  int signal = 0;
};

/// Blocks SIGINT and SIGTERM while this object exists, in this thread and in threads that it starts
/// later. The program checks for them at suitable points, and ends cleanly. After the first signal,
/// the signals are unblocked, so that a second one ends the program immediately.
///
/// Writing to a closed pipe, or beyond a file size limit, gives an error instead of a signal.
///
/// @thread  The thread that created it.
class signals {
 public:
  signals();
  ~signals();
  signals(const signals&) = delete;
  signals& operator=(const signals&) = delete;

  /// @throws  interrupted, if a signal has arrived.
  void check();

  /// @throws  interrupted, if a signal arrives within this time.
  void pause(std::chrono::milliseconds time);

  /// Waits until `descriptor` can be read or written without blocking.
  /// @throws  interrupted, if a signal has arrived.
  void wait_readable(int descriptor);
  void wait_writable(int descriptor);

  /// While it exists, a signal ends the program at once. For functions that cannot be interrupted.
  class not_caught {
   public:
    explicit not_caught(const signals& caught);
    ~not_caught();
    not_caught(const not_caught&) = delete;
    not_caught& operator=(const not_caught&) = delete;

   private:
    std::binary_semaphore is_over_{0};
    std::thread thread_;
  };

 private:
  void wait(int descriptor, bool is_for_writing);

  sigset_t previous_mask_ = {};
};

}  // namespace ledger
