#include "ledger/signals.hpp"

#include <cerrno>
#include <system_error>

#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

namespace ledger {

signals::signals() {
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGXFSZ, SIG_IGN);
  // Shells start background jobs with SIGINT ignored. The signal should stop a long job
  // nevertheless.
  ::signal(SIGINT, SIG_DFL);
  ::signal(SIGTERM, SIG_DFL);
  sigset_t ending;
  sigemptyset(&ending);
  sigaddset(&ending, SIGINT);
  sigaddset(&ending, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &ending, &previous_mask_);
  sigdelset(&previous_mask_, SIGINT);
  sigdelset(&previous_mask_, SIGTERM);
  arrivals_ = ::signalfd(-1, &ending, SFD_CLOEXEC | SFD_NONBLOCK);
  if (arrivals_ < 0) {
    throw std::system_error(errno, std::generic_category(), "signalfd");
  }
}

signals::~signals() {
  pthread_sigmask(SIG_SETMASK, &previous_mask_, nullptr);
  ::close(arrivals_);
}

void signals::check() {
  signalfd_siginfo arrived = {};
  if (::read(arrivals_, &arrived, sizeof arrived) == static_cast<ssize_t>(sizeof arrived)) {
    pthread_sigmask(SIG_SETMASK, &previous_mask_, nullptr);
    throw interrupted{static_cast<int>(arrived.ssi_signo)};
  }
}

void signals::pause(std::chrono::milliseconds time) {
  pollfd waited = {arrivals_, POLLIN, 0};
  (void)::poll(&waited, 1, static_cast<int>(time.count()));
  check();
}

void signals::wait_readable(int descriptor) { wait(descriptor, POLLIN); }

void signals::wait_writable(int descriptor) { wait(descriptor, POLLOUT); }

void signals::wait(int descriptor, short events) {
  pollfd waited[] = {{descriptor, events, 0}, {arrivals_, POLLIN, 0}};
  do {
    if (::poll(waited, 2, -1) < 0 && errno != EINTR) {
      throw std::system_error(errno, std::generic_category(), "poll");
    }
    check();
  } while (waited[0].revents == 0);
}

// The kernel delivers a signal to the only thread that does not block it. The other threads must
// block it from their start, so that later signals reach `arrivals_`.
signals::not_caught::not_caught(const signals& caught)
    : thread_([this, &caught] {
        pthread_sigmask(SIG_SETMASK, &caught.previous_mask_, nullptr);
        is_over_.acquire();
      }) {}

signals::not_caught::~not_caught() {
  is_over_.release();
  thread_.join();
}

}  // namespace ledger
