#include "casty/runtime/context.hpp"

#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::errc;
using casty::task;
using support::under_seeds;
using namespace std::chrono_literals;

// A library with callbacks, which the test calls when it likes.
struct Callbacks {
  std::vector<casty::reply_to<int>> waiting;
  std::vector<std::string> log;
};

struct Fetch {
  casty::reply_to<std::string> reply_to;
};

behavior<Fetch> fetcher(Callbacks& library) {
  return behaviors::receive<Fetch>([&library](casty::actor_context<Fetch>& ctx,
                                              const Fetch& m) -> task<behavior<Fetch>> {
    const auto fetched = co_await ctx
                             .await<int>([&library](casty::reply_to<int> done) {
                               library.waiting.push_back(std::move(done));
                             })
                             .outcome();
    m.reply_to.tell(fetched ? std::to_string(*fetched) : std::string(to_string(fetched.error())));
    co_return behaviors::same;
  });
}

TEST_CASE("runtime/actor/context: await returns the result of a callback") {
  under_seeds<Callbacks>([](auto& system, Callbacks& library) {
    const auto to = system.spawn(fetcher(library));
    auto fetched = system.template ask<Fetch>(to);
    system.drain(1s);
    REQUIRE(library.waiting.size() == 1);

    library.waiting.front().tell(42);

    CHECK(fetched.get() == "42");
  });
}

TEST_CASE("runtime/actor/context: await ends with no_reply if the callback is dropped") {
  under_seeds<Callbacks>([](auto& system, Callbacks& library) {
    const auto to = system.spawn(fetcher(library));
    auto fetched = system.template ask<Fetch>(to);
    system.drain(1s);

    library.waiting.clear();

    CHECK(fetched.get() == "no_reply");
  });
}

TEST_CASE("runtime/actor/context: await times out like an ask") {
  under_seeds<Callbacks>([](auto& system, Callbacks& library) {
    const auto to = system.spawn(fetcher(library));

    CHECK(system.template ask<Fetch>(to).within(1min).get() == "timeout");
  });
}

TEST_CASE("runtime/actor/context: the callback of an await can run on any thread") {
  casty::actor_system system("await");
  std::thread library;
  const auto to = system.spawn(behaviors::receive<Fetch>(
      [&library](casty::actor_context<Fetch>& ctx, const Fetch& m) -> task<behavior<Fetch>> {
        const int fetched = co_await ctx.await<int>([&library](casty::reply_to<int> done) {
          library = std::thread([done = std::move(done)] { done.tell(7); });
        });
        m.reply_to.tell(std::to_string(fetched));
        co_return behaviors::same;
      }));

  CHECK(system.ask<Fetch>(to).get() == "7");
  library.join();
}

struct Nap {
  casty::duration span;
  casty::reply_to<casty::duration> reply_to;
};
struct Wake {};
struct Sleeper : casty::protocol<Nap, Wake> {};

template <class System>
behavior<Sleeper> sleeper(System& system, std::vector<std::string>& log) {
  return behaviors::receive<Sleeper>(
      [&](casty::actor_context<Sleeper>& ctx, const Nap& m) -> task<behavior<Sleeper>> {
        const casty::duration begun = system.now();
        log.push_back("sleeps");
        co_await ctx.sleep(m.span);
        log.push_back("slept");
        m.reply_to.tell(system.now() - begun);
        co_return behaviors::same;
      },
      [&](Wake) {
        log.push_back("awake");
        return behaviors::same;
      });
}

TEST_CASE("runtime/actor/context: sleep suspends a handler and delays other messages") {
  under_seeds<std::vector<std::string>>([](auto& system, std::vector<std::string>& log) {
    const auto to = system.spawn(sleeper(system, log));
    auto slept = system.template ask<Nap>(to, casty::duration(50ms));
    to.tell(Wake{});
    const casty::duration span = slept.get();
    system.drain();

    CHECK(span >= casty::duration(50ms));
    CHECK(span < casty::duration(60ms));
    CHECK(log == std::vector<std::string>{"sleeps", "slept", "awake"});
    const auto counts = system.counts();
    CHECK(counts.sent == counts.handled);
  });
}

TEST_CASE("runtime/actor/context: a sleeping actor can be stopped") {
  under_seeds<std::vector<std::string>>([](auto& system, std::vector<std::string>& log) {
    const auto to = system.spawn(sleeper(system, log));
    auto slept = system.template ask<Nap>(to, casty::duration(1min));
    system.drain(1s);
    system.stop(to);

    CHECK(slept.wait().error() == errc::dead_target);
    CHECK(system.drain());
    CHECK(log.size() <= 1);
  });
}

struct Add {
  int number;
  casty::reply_to<int> reply_to;
};
struct Sum {
  casty::reply_to<int> reply_to;
};

TEST_CASE("runtime/actor/context: asks kept in variables run in parallel") {
  under_seeds<int>([](auto& system, int&) {
    const auto slow = [&] {
      return system.spawn(behaviors::receive<Add>(
          [](casty::actor_context<Add>& ctx, const Add& m) -> task<behavior<Add>> {
            co_await ctx.sleep(100ms);
            m.reply_to.tell(m.number + 1);
            co_return behaviors::same;
          }));
    };
    const auto first = slow();
    const auto second = slow();
    const auto adder = system.spawn(behaviors::receive<Sum>(
        [=](casty::actor_context<Sum>& ctx, const Sum& m) -> task<behavior<Sum>> {
          auto first_ask = ctx.ask<Add>(first, 1);
          auto second_ask = ctx.ask<Add>(second, 2);
          const int left = co_await first_ask;
          const int right = co_await second_ask;
          m.reply_to.tell(left + right);
          co_return behaviors::same;
        }));
    const casty::duration begun = system.now();

    CHECK(system.template ask<Sum>(adder).get() == 5);
    CHECK(system.now() - begun < casty::duration(150ms));
  });
}

}  // namespace
