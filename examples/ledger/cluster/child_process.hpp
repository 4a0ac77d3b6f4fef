/// @file
/// A program that runs beside this one, and ends with it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace ledger {

[[nodiscard]] std::string path_of_this_program();

/// Sends SIGTERM to this program when its standard input ends. The input of a `child_process` ends
/// with its parent, even if the parent is killed.
void terminate_at_end_of_input();

/// Owns one end of a pipe.
class pipe_end {
 public:
  explicit pipe_end(int descriptor = -1) noexcept : descriptor_(descriptor) {}
  pipe_end(pipe_end&& other) noexcept;
  pipe_end& operator=(pipe_end&& other) noexcept;
  ~pipe_end();

  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

 private:
  int descriptor_;
};

/// The end of a pipe that a program writes to.
class pipe_reader {
 public:
  explicit pipe_reader(int descriptor = -1) noexcept : end_(descriptor) {}

  /// Returns the complete lines that have arrived. Does not block.
  [[nodiscard]] std::vector<std::string> lines();

 private:
  pipe_end end_;
  std::string text_;  // an incomplete line
};

/// @thread  The thread that created it.
class child_process {
 public:
  /// @param command  The program and its arguments.
  /// @throws         std::system_error.
  explicit child_process(const std::vector<std::string>& command);
  child_process(child_process&& other) noexcept;
  child_process& operator=(child_process&& other) noexcept;
  /// Kills the program if it still runs.
  ~child_process();

  [[nodiscard]] pipe_reader& output() noexcept { return output_; }
  [[nodiscard]] pipe_reader& errors() noexcept { return errors_; }
  void send_signal(int signal) const noexcept;
  /// The exit status as shells show it: 128 + the signal that has ended it. Empty while it runs.
  [[nodiscard]] std::optional<int> status();
  [[nodiscard]] int wait();

 private:
  void end() noexcept;

  pid_t pid_ = -1;
  std::optional<int> status_;
  pipe_end input_;
  pipe_reader output_;
  pipe_reader errors_;
};

}  // namespace ledger
