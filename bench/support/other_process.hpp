/// @file
/// Runs a second process for a benchmark: the same program, with another role. If one of the two
/// processes ends, the other one ends, too.
#pragma once

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <utility>

namespace bench {

/// Only one at a time. Create it while this process has a single thread.
class other_process {
 public:
  /// Calls `play(say)` in the other process, and keeps that process running until it is killed. The
  /// text that it passes to `say` is the result of `hear`.
  template <class Role>
  explicit other_process(Role play) {
    int ends[2];
    if (::pipe(ends) != 0) {
      fail("no pipe");
    }
    const pid_t parent = ::getpid();
    ::signal(SIGCHLD, &has_ended);
    child_ = ::fork();
    if (child_ < 0) {
      fail("no process");
    }
    if (child_ == 0) {
      ::close(ends[0]);
      run(play, parent, ends[1]);
    }
    ::close(ends[1]);
    hears_ = ends[0];
  }
  other_process(const other_process&) = delete;
  other_process& operator=(const other_process&) = delete;
  ~other_process() {
    ::signal(SIGCHLD, SIG_DFL);
    ::kill(child_, SIGKILL);
    (void)::waitpid(child_, nullptr, 0);
    ::close(hears_);
  }

  /// Waits for the text that the other process passes to `say`, and returns it.
  [[nodiscard]] std::string hear() const {
    std::string heard;
    for (char each = 0; ::read(hears_, &each, 1) == 1 && each != '\n';) {
      heard += each;
    }
    return heard;
  }

 private:
  template <class Role>
  [[noreturn]] static void run(Role& play, pid_t parent, int says) {
    ::signal(SIGCHLD, SIG_DFL);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) {
      std::_Exit(1);
    }
    try {
      play([says](const std::string& text) {
        const std::string line = text + '\n';
        if (::write(says, line.data(), line.size()) != static_cast<ssize_t>(line.size())) {
          std::_Exit(1);
        }
        ::close(says);
      });
      for (;;) {
        ::pause();
      }
    } catch (const std::exception& failed) {
      std::fprintf(stderr, "the other process: %s\n", failed.what());
    }
    std::_Exit(1);
  }
  [[noreturn]] static void fail(const char* message) {
    std::perror(message);
    std::_Exit(1);
  }
  static void has_ended(int) {
    constexpr char text[] = "the other process has ended\n";
    (void)!::write(STDERR_FILENO, text, sizeof(text) - 1);
    std::_Exit(1);
  }

  pid_t child_ = 0;
  int hears_ = -1;
};

}  // namespace bench
