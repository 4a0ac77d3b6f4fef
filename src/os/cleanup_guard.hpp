/// @file
/// Removes temporary copies of data if a signal ends the program `casty`.
#pragma once

#include <functional>

#include "os/process.hpp"

namespace casty::os {

/// No handler runs after SIGKILL, so a child process waits for the end of this program. It calls
/// `clean` unless the guard was destroyed before. After SIGHUP, SIGINT, SIGQUIT and SIGTERM, the
/// program waits up to a second for that child, so its caller finds the files removed.
///
/// If the system refuses another process, the command runs without this protection.
///
/// @thread  The main one. Guards end in the reverse order of their creation.
class cleanup_guard {
 public:
  /// @param clean  Sees the memory and the open files as they are now, without the standard
  /// streams.
  explicit cleanup_guard(const std::function<void()>& clean);
  cleanup_guard(const cleanup_guard&) = delete;
  cleanup_guard& operator=(const cleanup_guard&) = delete;
  ~cleanup_guard();

 private:
  static void on_signal(int number);

  const cleanup_guard* outer_ = nullptr;
  int socket_ = -1;
  process_id child_ = -1;
};

}  // namespace casty::os
