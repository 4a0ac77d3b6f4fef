// Time also advances in systems with an actor that is never idle.
#include "casty/testkit/test_system.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/behavior_kit.hpp"
#include "casty/testkit/probe.hpp"
#include "casty/testkit/unexpected.hpp"

namespace {

using namespace std::chrono_literals;

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::duration;
using casty::testkit::test_system;

struct Again {};
struct Tick {};
struct Ask {
  casty::reply_to<int> reply_to;
};

// Always sends itself the next message.
behavior<Again> busy() {
  return behaviors::receive<Again>([](auto& ctx, Again m) {
    ctx.self().tell(m);
    return behaviors::same;
  });
}

casty::system_options quiet(unsigned workers) {
  return {.name = "test", .workers = workers, .log = casty::log_level::off};
}

std::string failure_of(const auto& body) {
  try {
    body();
  } catch (const casty::testkit::unexpected& failure) {
    return failure.what();
  }
  return "nothing thrown";
}

TEST_CASE("testkit/test_system: run names the actor that is never idle") {
  test_system system(3);
  system.spawn(busy(), "busy").tell(Again{});

  const std::string wanted =
      "casty::testkit: expected all actors to come to rest, but after a million turns at one "
      "moment "
      "these are still busy: /user/busy (Again) (seed 3, after 0 s)";
  CHECK(failure_of([&] { system.run(); }) == wanted);
  CHECK(failure_of([&] { system.expect_no_actors(); }) == wanted);
}

// Always waits for the reply to its next ask.
behavior<Again> asking(casty::actor_ref<Ask> to) {
  return behaviors::receive<Again>([to](auto& ctx, Again) -> casty::task<behavior<Again>> {
    for (;;) {
      (void)co_await ctx.template ask<Ask>(to);
    }
  });
}

behavior<Ask> replying() {
  return behaviors::receive<Ask>([](const Ask& m) {
    m.reply_to.tell(1);
    return behaviors::same;
  });
}

TEST_CASE("testkit/test_system: run names an actor whose handler never ends") {
  test_system system;
  system.spawn(asking(system.spawn(replying(), "replying")), "asking").tell(Again{});

  const std::string text = failure_of([&] { system.run(); });

  CHECK((text.find("/user/asking (Again)") != std::string::npos ||
         text.find("/user/replying (Ask)") != std::string::npos));
}

TEST_CASE("testkit/test_system: advance fires all timers due beside an actor that is never idle") {
  for (const unsigned workers : {1U, 3U}) {
    CAPTURE(workers);
    std::vector<duration> ticks;
    test_system system(1, quiet(workers));
    const duration began = system.now();
    system.spawn(busy()).tell(Again{});
    system.spawn(asking(system.spawn(replying()))).tell(Again{});
    const auto ticking = system.spawn(behaviors::receive<Tick>([&ticks, &system, began](Tick) {
      ticks.push_back(system.now() - began);
      return behaviors::same;
    }));
    system.tick("tick", ticking, Tick{}, 250ms);

    system.advance(1s);

    CHECK(system.now() - began == duration(1s));
    CHECK(ticks == std::vector<duration>{250ms, 500ms, 750ms, 1000ms});
    system.advance(9s);
    CHECK(ticks.size() == 40);
    CHECK(system.living_actors().size() == 4);  // no ask has timed out
  }
}

TEST_CASE("testkit/test_system: waits end beside an actor that is never idle") {
  std::vector<casty::reply_to<int>> replies;
  test_system system;
  casty::testkit::probe<Tick> probe(system);
  const duration began = system.now();
  system.spawn(busy()).tell(Again{});
  const auto silent = system.spawn(behaviors::receive<Ask>([&replies](const Ask& m) {
    replies.push_back(m.reply_to);
    return behaviors::same;
  }));

  CHECK(system.ask<Ask>(system.spawn(replying())).get() == 1);
  CHECK(system.now() == began);

  CHECK(system.ask<Ask>(silent).within(2s).wait().error() == casty::errc::timeout);
  CHECK(system.now() - began == duration(2s));

  CHECK_FALSE(system.run_until([] { return false; }, 3s));
  CHECK_FALSE(system.drain(1s));
  CHECK(system.now() - began == duration(6s));

  CHECK(failure_of([&] {
          probe.expect<Tick>(4s);
        }).starts_with("casty::testkit: expected a message Tick within 4 s, but nothing came"));
  CHECK(system.now() - began == duration(10s));
}

TEST_CASE("testkit/test_system: an actor that is never idle stops with its system") {
  for (const unsigned workers : {1U, 3U}) {
    CAPTURE(workers);
    int stopped = 0;
    {
      test_system system(1, quiet(workers));
      for (int each = 0; each < 3; ++each) {
        system.spawn(behaviors::with_lifecycle(busy(), {.post_stop = [&stopped] { ++stopped; }}))
            .tell(Again{});
      }
    }
    CHECK(stopped == 3);
  }
}

TEST_CASE("testkit/test_system: many messages at one moment take no time") {
  int left = 200'000;
  test_system system;
  const duration began = system.now();
  const auto counts = system.spawn(behaviors::receive<Again>([&left](auto& ctx, Again m) {
    if (--left > 0) {
      ctx.self().tell(m);
    }
    return behaviors::same;
  }));
  counts.tell(Again{});
  system.schedule("late", counts, Again{}, 1ms);

  CHECK(system.run_until([&left] { return left == 0; }, 1s));
  CHECK(system.now() == began);
}

struct Get {
  casty::reply_to<int> reply_to;
};

TEST_CASE("testkit/test_system: many waits in a row take no virtual time") {
  casty::testkit::test_system system;
  const auto to = system.spawn(casty::behaviors::receive<Get>([](const Get& m) {
    m.reply_to.tell(7);
    return casty::behaviors::same;
  }));
  const casty::duration begun = system.now();
  for (unsigned asks = 0; asks < casty::testkit::seeded_scheduler::turns_max + 100; ++asks) {
    (void)system.ask<Get>(to).get();
  }
  CHECK(system.now() == begun);
}

}  // namespace
