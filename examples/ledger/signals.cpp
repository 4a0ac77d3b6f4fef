#include "ledger/signals.hpp"

#include <algorithm>
#include <cerrno>

#include <poll.h>
#include <sys/select.h>

namespace ledger {

namespace {

// A wait looks for signals this often.
constexpr std::chrono::milliseconds signal_check_interval{20};

}  // namespace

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
}

signals::~signals() { pthread_sigmask(SIG_SETMASK, &previous_mask_, nullptr); }

void signals::check() {
  sigset_t pending;
  sigpending(&pending);
  for (const int each : {SIGINT, SIGTERM}) {
    if (sigismember(&pending, each) == 1) {
      sigset_t taken;
      sigemptyset(&taken);
      sigaddset(&taken, each);
      int arrived = each;
      sigwait(&taken, &arrived);
      pthread_sigmask(SIG_SETMASK, &previous_mask_, nullptr);
      throw interrupted{arrived};
    }
  }
}

void signals::pause(std::chrono::milliseconds time) {
  do {
    (void)::poll(nullptr, 0, static_cast<int>(std::min(time, signal_check_interval).count()));
    check();
    time -= signal_check_interval;
  } while (time.count() > 0);
}

void signals::wait_readable(int descriptor) { wait(descriptor, false); }

void signals::wait_writable(int descriptor) { wait(descriptor, true); }

// On macOS, `poll` does not report that the last writer of a named pipe has closed it. After an
// error, the caller's own call reports the reason.
void signals::wait(int descriptor, bool is_for_writing) {
  for (int ready = 0; ready == 0 && descriptor < FD_SETSIZE;) {
    fd_set waited;
    FD_ZERO(&waited);
    FD_SET(descriptor, &waited);
    timeval time = {0, static_cast<suseconds_t>(signal_check_interval.count() * 1000)};
    ready = ::select(descriptor + 1, is_for_writing ? nullptr : &waited,
                     is_for_writing ? &waited : nullptr, nullptr, &time);
    ready = ready < 0 && errno == EINTR ? 0 : ready;
    check();
  }
}

// The kernel delivers a signal to the only thread that does not block it. The other threads must
// block it from their start, so that later signals wait for `check`.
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
