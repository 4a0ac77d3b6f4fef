// Timers that are many, late, or left over: on platform whose clock the test moves.
#include "casty/runtime/timers.hpp"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::duration;
using reason = casty::dead_letter_reason;
using support::under_seeds;

constexpr duration ms(std::int64_t count) { return duration::milliseconds(count); }

// A clock that handlers move: they take their time.
struct ManualPlatform {
  explicit ManualPlatform(std::uint64_t seed) : generator(seed), order(time, generator) {}

  void run(duration span) {
    const duration until = time.now() + span;
    while (order.step()) {
    }
    for (duration due = order.next_due(); due <= until; due = order.next_due()) {
      time.set(due);
      while (order.step()) {
      }
    }
    time.set(until);
  }

  casty::testkit::manual_clock time;
  casty::testkit::seeded_random generator;
  casty::testkit::seeded_scheduler order;
};

const casty::system_options silent{.name = "late", .log = casty::log_level::off};

struct Slow {
  std::int64_t ms;
};
struct Tick {};
struct Busy : casty::protocol<Slow, Tick> {};

TEST_CASE("runtime/actor/timers: a late worker leaves out ticks, and continues on schedule") {
  for (std::uint64_t seed = 1; seed <= support::seeds_a_test; ++seed) {
    CAPTURE(seed);
    std::vector<std::int64_t> times;  // in steps of 10 ms
    ManualPlatform platform(seed);
    casty::actor_system system(silent, {&platform.time, &platform.order, &platform.generator});
    const duration began = platform.time.now();
    const auto busy = system.spawn(behaviors::receive<Busy>(
        [&](Slow m) {
          platform.time.set(platform.time.now() + ms(m.ms));
          return behaviors::same;
        },
        [&](Tick) {
          times.push_back((platform.time.now() - began).count() / 10'000'000);
          return behaviors::same;
        }));
    system.tick("tick", busy, Tick{}, ms(100));
    platform.run(ms(210));
    busy.tell(Slow{1045});  // until 1255: the ticks of 300 to 1200 become one tick
    platform.run(ms(1300));

    CHECK(times == std::vector<std::int64_t>{10, 20, 125, 130, 140, 150});
  }
}

struct Own : casty::protocol<Slow, Tick> {};

TEST_CASE(
    "runtime/actor/timers: an actor that is late for its own timer gets one tick, not a burst") {
  for (std::uint64_t seed = 1; seed <= support::seeds_a_test; ++seed) {
    CAPTURE(seed);
    std::vector<std::int64_t> times;  // in steps of 5 ms
    ManualPlatform platform(seed);
    casty::actor_system system(silent, {&platform.time, &platform.order, &platform.generator});
    const duration began = platform.time.now();
    const auto own = system.spawn(behaviors::setup<Own>([&](auto& ctx) {
      ctx.timers().every("tick", Tick{}, ms(10));
      return behaviors::receive<Own>(
          [&](Slow m) {
            platform.time.set(platform.time.now() + ms(m.ms));
            return behaviors::same;
          },
          [&](Tick) {
            times.push_back((platform.time.now() - began).count() / 5'000'000);
            return behaviors::same;
          });
    }));
    platform.run(ms(12));
    own.tell(Slow{53});
    platform.run(ms(70));

    CHECK(times == std::vector<std::int64_t>{2, 13, 14, 16});
  }
}

// An action that a handler runs late in a long round.
struct Act {
  std::function<void(casty::actor_context<Act>&)> then;
};

TEST_CASE("runtime/actor/timers: a delay counts from the call, even if the worker is late") {
  for (std::uint64_t seed = 1; seed <= support::seeds_a_test; ++seed) {
    CAPTURE(seed);
    ManualPlatform platform(seed);
    casty::actor_system system(silent, {&platform.time, &platform.order, &platform.generator});
    duration due;
    int idle = 0;
    const auto late = system.spawn(behaviors::receive<Act>([&](auto& ctx, const Act& m) {
      m.then(ctx);
      return behaviors::same;
    }));
    late.tell(Act{[&](auto& ctx) {
      platform.time.set(platform.time.now() + ms(500));
      due = platform.time.now() + ms(100);
      ctx.timers().once("once", Act{[&](auto&) {
                          CHECK(platform.time.now() >= due);
                          due = duration();
                        }},
                        ms(100));
    }});
    platform.run(ms(700));
    CHECK(due == duration());

    late.tell(
        Act{[&](auto& ctx) { ctx.set_receive_timeout(ms(100), Act{[&](auto&) { ++idle; }}); }});
    platform.run(ms(50));
    late.tell(Act{[&](auto&) { platform.time.set(platform.time.now() + ms(500)); }});
    platform.run(ms(550));
    CHECK(idle == 0);
    platform.run(ms(100));
    CHECK(idle == 1);
  }
}

struct Grow {
  int children;
};
struct Parent : casty::protocol<Grow, Tick> {};

behavior<Tick> leaf(ManualPlatform& platform) {
  return behaviors::with_lifecycle(
      behaviors::receive<Tick>([](Tick) { return behaviors::same; }),
      {.post_stop = [&platform](auto&) { platform.time.set(platform.time.now() + ms(25)); }});
}

TEST_CASE("runtime/actor/timers: timers that expire while their actor stops are dropped") {
  for (std::uint64_t seed = 1; seed <= support::seeds_a_test; ++seed) {
    CAPTURE(seed);
    int ticks = 0;
    ManualPlatform platform(seed);
    casty::actor_system system(silent, {&platform.time, &platform.order, &platform.generator});
    const auto parent = system.spawn(behaviors::setup<Parent>([&](auto& ctx) {
      ctx.timers().every("every", Tick{}, ms(20));
      ctx.timers().once("once", Tick{}, ms(30));
      ctx.set_receive_timeout(ms(40), Tick{});
      return behaviors::receive<Parent>(
          [&](auto& self, Grow m) {
            for (int child = 0; child < m.children; ++child) {
              self.spawn(leaf(platform));
            }
            return behaviors::same;
          },
          [&](Tick) {
            ++ticks;
            return behaviors::same;
          });
    }));
    parent.tell(Grow{10});
    platform.run(ms(0));
    system.stop(parent);
    platform.run(ms(0));

    CHECK(ticks == 0);
    const auto counts = system.counts();
    CHECK(counts.dead == 0);
    CHECK(counts.waiting == 0);
    CHECK(counts.sent == counts.handled);
  }
}

struct Fill {
  int timers;
};
struct Empty {};
struct Many : casty::protocol<Fill, Empty, int> {};

TEST_CASE(
    "runtime/actor/timers: of a million timers, cancelled ones do not fire, and others fire in "
    "order") {
  constexpr int timers = 1'000'000;
  std::vector<int> seen;
  seen.reserve(timers);
  casty::testkit::test_system system;
  const auto many = system.spawn(behaviors::receive<Many>(
      [](auto& ctx, Fill m) {
        for (int each = 0; each < m.timers; ++each) {
          ctx.timers().once(std::to_string(each), int{each}, ms(10) + ms(2LL * each));
        }
        return behaviors::same;
      },
      [](auto& ctx, Empty) {
        for (int each = 0; each < timers; each += 2) {
          REQUIRE(ctx.timers().cancel(std::to_string(each)));
        }
        return behaviors::same;
      },
      [&seen](int m) {
        seen.push_back(m);
        return behaviors::same;
      }));
  many.tell(Fill{timers});
  many.tell(Empty{});
  system.advance(ms(20) + ms(2LL * timers));

  REQUIRE(seen.size() == timers / 2);
  for (int each = 0; each < timers / 2; ++each) {
    REQUIRE(seen[static_cast<std::size_t>(each)] == 2 * each + 1);
  }
}

struct Request {
  casty::reply_to<int> reply_to;
};

TEST_CASE("runtime/actor/timers: timers that are left do not delay the end of a system") {
  under_seeds<int>([](auto& outside, int&) {
    casty::future<int> answer = [&] {
      ManualPlatform platform(outside.seed());
      casty::actor_system system(silent, {&platform.time, &platform.order, &platform.generator});
      const duration began = platform.time.now();
      const auto to = system.spawn(behaviors::setup<Request>([](auto& ctx) {
        const duration later = duration::seconds(3600);
        ctx.set_receive_timeout(later, Request{casty::ignored});
        ctx.timers().every("every", Request{casty::ignored}, later);
        ctx.schedule("once", ctx.self(), Request{casty::ignored}, later);
        return behaviors::receive<Request>([](const Request&) { return behaviors::same; });
      }));
      system.tick("tick", to, Request{casty::ignored}, duration::seconds(3600));
      // Its asker is told when the timer goes.
      auto asked =
          outside.ask(outside.spawn(behaviors::receive<Request>([&system, to](const Request& m) {
            system.schedule("request", to, Request{m.reply_to}, duration::seconds(3600));
            return behaviors::same;
          })),
                      [](auto reply) { return Request{reply}; });
      outside.run();
      platform.run(ms(10));
      CHECK(system.terminate());
      CHECK(platform.time.now() == began + ms(10));
      return asked;
    }();
    CHECK(answer.wait().error() == casty::errc::no_reply);
  });
}

}  // namespace
