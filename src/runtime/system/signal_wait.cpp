#include "runtime/system/signal_wait.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include "casty/core/error.hpp"
#include "os/process.hpp"
#include "os/signals.hpp"
#include "runtime/services/loop_thread.hpp"
#include "runtime/services/node_link.hpp"
#include "runtime/system/engine.hpp"

namespace casty::detail {

namespace {

using signal_clock = std::chrono::steady_clock;

// A process gets one signal twice if a wrapper forwards what their process group has received.
constexpr std::chrono::milliseconds signal_repetition_max{100};

// The first `signal_wait` of a process replaces the handler of Asio, and the last one restores it.
constinit std::mutex handler_mutex;
constinit unsigned handler_users = 0;
constinit unsigned handler_savers = 0;
constinit std::atomic<void (*)(int)> handler_of_asio = nullptr;
constinit std::atomic<unsigned> waiting_systems = 0;
constinit std::atomic<signal_clock::time_point> interrupt_repetitions_end =
    signal_clock::time_point();

// Never destroyed, because a wait may end after the static objects.
std::array<std::function<void()>, 2>& restorers() {
  static auto* const functions = new std::array<std::function<void()>, 2>();
  return *functions;
}

// The status that a shell reports for a process that a signal has ended.
void exit_as_by_signal(int number) { std::_Exit(128 + number); }

void handle_signal(int number) {
  if (number != SIGINT || waiting_systems.load() != 0 ||
      signal_clock::now() < interrupt_repetitions_end.load()) {
    handler_of_asio.load()(number);
  } else if (os::this_process() == 1) {
    exit_as_by_signal(number);
  } else {
    (void)std::signal(number, SIG_DFL);
    (void)std::raise(number);
  }
}

// A further SIGTERM does not fail the system calls of a hook.
void install_signal_handler(os::signal_handler handler) noexcept {
  os::set_handler(SIGINT, handler);
  os::set_handler(SIGTERM, handler);
}

}  // namespace

void let_signals_end_first_process() noexcept {
  if (os::this_process() != 1) {
    return;
  }
  for (const int signal : {SIGINT, SIGTERM}) {
    if (os::handler_of(signal) == SIG_DFL) {
      os::set_handler(signal, &exit_as_by_signal);
    }
  }
}

signal_wait::program_handlers::program_handlers() {
  const std::lock_guard lock(handler_mutex);
  if (handler_savers == 0) {
    restorers() = {os::save_handler(SIGINT), os::save_handler(SIGTERM)};
  }
  ++handler_savers;
}

signal_wait::program_handlers::~program_handlers() {
  const std::lock_guard lock(handler_mutex);
  if (--handler_savers == 0) {
    for (const std::function<void()>& restore : restorers()) {
      restore();
    }
  }
}

// While `signals_` exists, no signal has its default action.
signal_wait::signal_wait() : signals_(context_, SIGINT, SIGTERM) {
  signals_.async_wait([this](const boost::system::error_code&, int number) {
    repetitions_end_ = signal_clock::now() + signal_repetition_max;
    if (number == SIGINT) {
      interrupt_repetitions_end.store(repetitions_end_);
    }
  });
  ++waiting_systems;
  const std::lock_guard lock(handler_mutex);
  if (handler_users++ == 0) {
    handler_of_asio.store(os::handler_of(SIGINT));
    install_signal_handler(&handle_signal);
  }
}

signal_wait::~signal_wait() {
  end_waiting();
  std::this_thread::sleep_until(repetitions_end_);
  const std::lock_guard lock(handler_mutex);
  if (--handler_users == 0) {
    install_signal_handler(handler_of_asio.load());
  }
}

void signal_wait::run() {
  if (loop_thread::caller_has_duties()) {  // another thread waits, so that local workers can run
    loop_thread& caller = *loop_thread::current();
    std::atomic<bool> is_over = false;
    std::thread waiting([&] {
      context_.run();
      is_over = true;
      caller.signal();
    });
    caller.serve_until([&] { return is_over.load(); }, duration::max());
    waiting.join();
  } else {
    context_.run();
  }
  end_waiting();
}

void signal_wait::end_waiting() noexcept {
  waiting_systems -= std::exchange(is_waiting_, false) ? 1U : 0U;
}

void signal_wait::interrupt() { context_.stop(); }

bool engine::run_until_signal() {
  if (worker::is_worker_thread()) {
    throw error(errc::would_block, "an actor cannot wait for a signal");
  }
  if (owned_platform == nullptr) {
    throw error(errc::bad_argument, "a system with a custom platform cannot wait for signals");
  }
  const node_link* const link = node.load(std::memory_order_acquire);
  bool has_terminated = false;
  {
    signal_wait wait;
    if (link != nullptr) {
      link->program_started();
    }
    {
      const std::lock_guard lock(signal_mutex_);
      signal_waits_.push_back(&wait);
    }
    if (is_terminating.load(std::memory_order_acquire) || is_termination_requested_) {
      wait.interrupt();
    }
    wait.run();
    {
      const std::lock_guard lock(signal_mutex_);
      std::erase(signal_waits_, &wait);
    }
    // The call of a hung performer is stored, so the stop has lost nothing.
    has_terminated =
        terminate(shutdown_deadline) || (has_left_only_performers_ && !has_lost_messages_);
  }
  let_signals_end_first_process();
  return has_terminated && (link == nullptr || !link->has_lost_copies);
}

void engine::request_termination() {
  is_termination_requested_ = true;
  interrupt_signal_waits();
}

void engine::interrupt_signal_waits() {
  const std::lock_guard lock(signal_mutex_);
  for (signal_wait* each : signal_waits_) {
    each->interrupt();
  }
}

}  // namespace casty::detail
