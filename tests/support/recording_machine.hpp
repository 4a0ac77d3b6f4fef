/// @file
/// An actor that records the order of its ordinary and urgent messages.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"

namespace recording_machine {

struct Machine;
using Context = casty::actor_context<Machine>;
using Numbers = std::vector<int>;

struct Job {
  int number;
};
struct Halt {
  static constexpr bool casty_urgent = true;
  int number;
};
struct Count {
  static constexpr bool casty_urgent = true;
  casty::reply_to<int> reply_to;
};
struct Act {
  std::function<void(Context&)> action;
};
struct Hold {
  casty::duration span;
  std::function<void(Context&)> action;  // after the wait
};
struct Machine : casty::protocol<Job, Halt, Count, Act, Hold> {};

inline casty::behavior<Machine> machine(Numbers& seen) {
  namespace behaviors = casty::behaviors;
  return behaviors::receive<Machine>(
      [&seen](Job m) {
        seen.push_back(m.number);
        return behaviors::same;
      },
      [&seen](Halt m) {
        seen.push_back(m.number);
        return behaviors::same;
      },
      [&seen](const Count& m) {
        m.reply_to.tell(static_cast<int>(seen.size()));
        return behaviors::same;
      },
      [](Context& ctx, const Act& m) {
        m.action(ctx);
        return behaviors::same;
      },
      [](Context& ctx, const Hold& m) -> casty::task<casty::behavior<Machine>> {
        co_await ctx.sleep(m.span);
        m.action(ctx);
        co_return behaviors::same;
      });
}

inline void send_jobs(casty::actor_ref<Job> to, int count) {
  for (int number = 1; number <= count; ++number) {
    to.tell(Job{number});
  }
}

inline Numbers then_jobs(Numbers first, int count) {
  for (int number = 1; number <= count; ++number) {
    first.push_back(number);
  }
  return first;
}

/// A machine that restarts after a failure, in a system of its own.
struct bench {
  explicit bench(casty::mailbox mailbox = {})
      : ref(system.spawn(casty::behaviors::supervise(machine(seen), casty::one_for_one_strategy{}),
                         {}, {.mailbox = mailbox})) {
    system.event_stream().subscribe([this](const casty::dead_letter& /*letter*/) { ++lost; });
  }

  /// Suspends the machine until `finish`.
  void hold() {
    ref.tell(Hold{casty::duration::seconds(1), [](Context& /*ctx*/) {}});
    system.run();
  }
  Numbers finish() {
    system.advance(casty::duration::seconds(2));
    system.expect_balanced();
    return std::exchange(seen, {});
  }

  Numbers seen;
  int lost = 0;
  casty::testkit::test_system system{1, {.name = "test", .log = casty::log_level::off}};
  casty::actor_ref<Machine> ref;
};

}  // namespace recording_machine
