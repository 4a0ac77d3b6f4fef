#include "runtime/system/signal_wait.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "casty/core/error.hpp"
#include "runtime/services/node_link.hpp"
#include "runtime/system/engine.hpp"

namespace casty::detail {

void let_signals_end_first_process() noexcept {
  if (::getpid() != 1) {
    return;
  }
  for (const int signal : {SIGINT, SIGTERM}) {
    struct sigaction action = {};
    if (::sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_DFL) {
      // The status that a shell reports for a process that a signal has ended.
      action.sa_handler = [](int number) { ::_exit(128 + number); };
      action.sa_flags = 0;
      ::sigaction(signal, &action, nullptr);
    }
  }
}

signal_wait::signal_wait() : signals_(context_, SIGINT, SIGTERM) {
  signals_.async_wait([](const boost::system::error_code&, int) {});
}

void signal_wait::run() { context_.run(); }

void signal_wait::interrupt() { context_.stop(); }

bool engine::run_until_signal() {
  if (worker::is_worker_thread()) {
    throw error(errc::would_block, "an actor cannot wait for a signal");
  }
  if (owned_platform == nullptr) {
    throw error(errc::bad_argument, "a system with a custom platform cannot wait for signals");
  }
  const node_link* const link = node.load(std::memory_order_acquire);
  {
    signal_wait wait;
    if (link != nullptr) {
      link->program_started();
    }
    {
      const std::lock_guard lock(signal_mutex_);
      signal_waits_.push_back(&wait);
    }
    if (!is_terminating.load(std::memory_order_acquire)) {
      wait.run();
    }
    const std::lock_guard lock(signal_mutex_);
    std::erase(signal_waits_, &wait);
  }
  let_signals_end_first_process();  // the wait has removed all handlers
  return terminate(shutdown_deadline) && (link == nullptr || !link->has_lost_copies);
}

void engine::interrupt_signal_waits() {
  const std::lock_guard lock(signal_mutex_);
  for (signal_wait* each : signal_waits_) {
    each->interrupt();
  }
}

}  // namespace casty::detail
