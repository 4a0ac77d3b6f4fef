// Signals to a program that has the process id 1, as in a container. Each case runs in a new PID
// namespace. The test is skipped where it may not create one.
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>

#include "casty/actor.hpp"

namespace {

namespace behaviors = casty::behaviors;

constexpr int skipped = 77;  // for Meson
constexpr int by_own_handler = 5;

struct Look {};

int status_of(pid_t child) {
  int status = 0;
  return ::waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

// Only the first child after `unshare` gets the id 1, so each case needs a parent of its own.
int run_as_first_process(void (*program)()) {
  if (const pid_t parent = ::fork(); parent != 0) {
    return status_of(parent);
  }
  if (::unshare(CLONE_NEWPID) != 0 && ::unshare(CLONE_NEWUSER | CLONE_NEWPID) != 0) {
    ::_exit(skipped);
  }
  if (const pid_t first = ::fork(); first != 0) {
    ::_exit(status_of(first));
  }
  (void)std::signal(SIGINT, SIG_DFL);  // a shell ignores it for programs in the background
  program();
  ::_exit(0);
}

template <int Signal>
void signal_before_the_wait() {
  const casty::actor_system system({.name = "server", .workers = 1});
  (void)std::raise(Signal);
}

void signal_with_own_handler() {
  (void)std::signal(SIGTERM, [](int) { ::_exit(by_own_handler); });
  signal_before_the_wait<SIGTERM>();
}

auto handler_of(int signal) {
  struct sigaction action = {};
  ::sigaction(signal, nullptr, &action);
  return action.sa_handler;
}

// SIGTERM ends the wait, and SIGINT arrives while the actor stops.
void second_signal() {
  casty::actor_system system({.name = "server", .workers = 1});
  const auto sender = behaviors::receive<Look>(
      [first = handler_of(SIGTERM)](casty::actor_context<Look>& ctx, Look) {
        if (handler_of(SIGTERM) != first) {
          (void)std::raise(SIGTERM);
        } else {
          ctx.timers().once("look", Look{}, std::chrono::milliseconds(1));
        }
        return behaviors::same;
      });
  system.spawn(behaviors::with_lifecycle(sender, {.post_stop = [] { (void)std::raise(SIGINT); }}))
      .tell(Look{});
  system.run_until_signal();
}

struct signal_case {
  const char* claim;
  void (*program)();
  int status;
};

}  // namespace

int main() {
  int passed = 0;
  int failed = 0;
  for (const signal_case& each : {
           signal_case{"SIGTERM ends the process", signal_before_the_wait<SIGTERM>, 128 + SIGTERM},
           signal_case{"SIGINT ends the process", signal_before_the_wait<SIGINT>, 128 + SIGINT},
           signal_case{"a handler of the program stays", signal_with_own_handler, by_own_handler},
           signal_case{"a second signal ends the termination", second_signal, 128 + SIGINT},
       }) {
    const int status = run_as_first_process(each.program);
    if (status == skipped) {
      return skipped;
    }
    if (status != each.status) {
      std::printf("%s: status %d instead of %d\n", each.claim, status, each.status);
    }
    ++(status == each.status ? passed : failed);
  }
  std::printf("%d passed, %d failed\n", passed, failed);
  return failed == 0 ? 0 : 1;
}
