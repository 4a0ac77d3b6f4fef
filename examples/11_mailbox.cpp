// Bounded mailboxes: messages that are dropped, messages that are refused, and a sender that waits.
// Also an urgent message, and a stash with a limit.
#include <cstdio>
#include <string>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;
using casty::behavior;

struct Print {
  int number;
};

behavior<Print> printer() {
  return behaviors::receive<Print>([](const Print& m) { std::printf("%d\n", m.number); });
}

// Sends more messages than the mailbox can hold, and waits when it is full.
struct Flood {
  casty::actor_ref<Print> to;
};

// part: waiting for capacity
behavior<Flood> flooder() {
  return behaviors::receive<Flood>([](const Flood& m) -> casty::task<void> {
    for (int number = 10; number < 15; ++number) {
      co_await m.to.send<Print>(number);
    }
  });
}
// end of part

// Sends three messages to a child with a mailbox for two. Both actors run on the same thread, so
// the child handles its messages only after this handler has returned.
struct Hurry {
  casty::overflow when_full;
};

// part: a full mailbox
behavior<Hurry> hurried() {
  return behaviors::receive<Hurry>([](casty::actor_context<Hurry>& ctx, const Hurry& m) {
    auto child = ctx.spawn(printer(), {}, {.mailbox = {.capacity = 2, .overflow = m.when_full}});
    for (int number = 1; number <= 3; ++number) {
      child.tell<Print>(number);
    }
    std::printf("try_tell: %d\n", child.try_tell(Print{4}) ? 1 : 0);
  });
}
// end of part

// part: an urgent message
struct Report {
  static constexpr bool casty_urgent = true;
};
// end of part
struct Printed {};
struct Spooler : casty::protocol<Print, Printed, Report> {};

// part: one job at a time
behavior<Spooler> spooler() {
  using Context = casty::actor_context<Spooler>;
  return behaviors::with_state<Spooler>(
      false,
      [](Context& ctx, bool& is_busy, const Print& m) -> casty::outcome {
        if (!is_busy && m.number == 0) {
          ctx.unstash(1);  // no Printed follows an empty job, so release the next one here
        } else if (!is_busy) {
          is_busy = true;
          std::printf("printing %d\n", m.number);
          ctx.self().tell(Printed{});  // a real device would send this later
        } else if (ctx.stashed() < 2) {
          ctx.stash(m);
        } else {
          return behaviors::unhandled;  // a dead letter; an ask would fail
        }
        return behaviors::same;
      },
      [](Context& ctx, bool& is_busy, Printed) {
        is_busy = false;
        ctx.unstash(1);
      },
      [](bool& is_busy, Report) { std::puts(is_busy ? "busy" : "idle"); });
}
// end of part

void run(casty::actor_system& system) {
  system.event_stream().subscribe([](const casty::dead_letter& letter) {
    std::printf("dead letter: %s, %s\n", std::string(letter.message).c_str(),
                std::string(to_string(letter.reason)).c_str());
  });
  auto parent = system.spawn(hurried());
  for (const auto when_full :
       {casty::overflow::drop_new, casty::overflow::drop_oldest, casty::overflow::backpressure}) {
    parent.tell(Hurry{when_full});
    system.drain();
  }

  auto slow = system.spawn(printer(), "slow",
                           {.mailbox = {.capacity = 1, .overflow = casty::overflow::backpressure}});
  system.spawn(flooder()).tell(Flood{slow});
  system.drain();

  system.spawn(behaviors::setup<Spooler>([](casty::actor_context<Spooler>& ctx) {
    for (const int number : {1, 0, 2, 3}) {
      ctx.self().tell<Print>(number);
    }
    ctx.self().tell(Report{});  // overtakes the four jobs
    return spooler();
  }));
  system.drain();
}

int main() {
  casty::actor_system system({.name = "mailbox", .log = casty::log_level::off});
  run(system);
}
// dead letter: Print, overflow
// dead letter: Print, overflow
// try_tell: 1
// 1
// 2
// dead letter: Print, overflow
// dead letter: Print, overflow
// try_tell: 1
// 3
// 4
// dead letter: Print, overflow
// try_tell: 0
// 1
// 2
// 10
// 11
// 12
// 13
// 14
// idle
// printing 1
// dead letter: Print, unhandled
// printing 2
