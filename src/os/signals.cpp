#include "os/signals.hpp"

#include <pthread.h>

#include <csignal>

namespace casty::os {

namespace {

class blocked_signals {
 public:
  blocked_signals() noexcept {
    sigset_t blocked = {};
    sigfillset(&blocked);
    ::pthread_sigmask(SIG_SETMASK, &blocked, &previous_);
  }
  blocked_signals(const blocked_signals&) = delete;
  blocked_signals& operator=(const blocked_signals&) = delete;
  ~blocked_signals() { ::pthread_sigmask(SIG_SETMASK, &previous_, nullptr); }

 private:
  sigset_t previous_ = {};
};

}  // namespace

signal_handler handler_of(int signal) noexcept {
  struct sigaction installed = {};
  ::sigaction(signal, nullptr, &installed);
  return installed.sa_handler;
}

void set_handler(int signal, signal_handler handler) noexcept {
  struct sigaction action = {};
  action.sa_handler = handler;
  action.sa_flags = SA_RESTART;
  ::sigaction(signal, &action, nullptr);
}

std::function<void()> save_handler(int signal) {
  struct sigaction installed = {};
  ::sigaction(signal, nullptr, &installed);
  return [signal, installed] { ::sigaction(signal, &installed, nullptr); };
}

void call_without_signals(const std::function<void()>& work) {
  const blocked_signals blocked;
  work();
}

}  // namespace casty::os
