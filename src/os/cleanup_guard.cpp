#include "os/cleanup_guard.hpp"

#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/forms.hpp"

namespace casty::os {

namespace {

std::atomic<const cleanup_guard*> innermost_guard = nullptr;

bool open_socket_pair(std::array<int, 2>& ends) noexcept {
#if CASTY_OS_LINUX
  return ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0;
#else
  if (::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) != 0) {
    return false;
  }
  for (const int each : ends) {
    ::fcntl(each, F_SETFD, FD_CLOEXEC);
  }
  return true;
#endif
}

// Its own session protects the child from a SIGKILL for the whole job. A pipeline must not wait
// for the child, so it closes the standard streams.
[[noreturn]] void clean_after_parent(int parent, const std::function<void()>& clean) noexcept try {
  ::setsid();
  for (const int each : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (each != parent) {
      ::close(each);
    }
  }
  if (char dismissal = 0; ::read(parent, &dismissal, 1) == 0) {
    clean();
  }
  ::_exit(EXIT_SUCCESS);
} catch (...) {
  ::_exit(EXIT_FAILURE);
}

}  // namespace

cleanup_guard::cleanup_guard(const std::function<void()>& clean) : outer_(innermost_guard) {
  std::array<int, 2> ends = {};
  if (!open_socket_pair(ends)) {
    return;
  }
  // The child keeps all signals blocked, because a service manager sends them to each process.
  sigset_t blocked = {};
  sigset_t previous = {};
  sigfillset(&blocked);
  ::pthread_sigmask(SIG_SETMASK, &blocked, &previous);
  child_ = ::fork();
  if (child_ == 0) {
    ::close(ends[0]);
    clean_after_parent(ends[1], clean);
  }
  ::close(ends[1]);
  socket_ = ends[0];
  innermost_guard = this;
  for (const int each : {SIGHUP, SIGINT, SIGQUIT, SIGTERM}) {
    struct sigaction action = {};
    if (::sigaction(each, nullptr, &action) == 0 && action.sa_handler == SIG_DFL) {
      action.sa_handler = &on_signal;
      action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
      ::sigaction(each, &action, nullptr);
    }
  }
  ::pthread_sigmask(SIG_SETMASK, &previous, nullptr);
}

cleanup_guard::~cleanup_guard() {
  innermost_guard = outer_;
  if (child_ > 0 && ::send(socket_, "", 1, MSG_NOSIGNAL) == 1) {
    ::waitpid(child_, nullptr, 0);
  }
  ::close(socket_);
}

void cleanup_guard::on_signal(int number) {
  constexpr int timeout_ms = 1000;
  for (const cleanup_guard* each = innermost_guard; each != nullptr; each = each->outer_) {
    ::shutdown(each->socket_, SHUT_WR);
    pollfd child_end{each->socket_, POLLIN, 0};
    ::poll(&child_end, 1, timeout_ms);
  }
  (void)std::raise(number);
  ::_exit(128 + number);  // the first process of a container survives its own signal
}

}  // namespace casty::os
