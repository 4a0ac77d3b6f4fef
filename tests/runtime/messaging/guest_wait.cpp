#include "runtime/messaging/foreign_waits.hpp"

#include <chrono>
#include <optional>
#include <utility>

#include <doctest/doctest.h>

#include "casty/sources.hpp"
#include "support/other_library.hpp"

namespace {

using namespace other_library;
using namespace std::chrono_literals;
using casty::task;

// A user's awaiter around one of casty.
template <class Awaitable>
struct Doubled {
  explicit Doubled(Awaitable& awaitable) : inner(awaitable.operator co_await()) {}
  bool await_ready() { return inner.await_ready(); }
  auto await_suspend(std::coroutine_handle<> waiting) { return inner.await_suspend(waiting); }
  int await_resume() { return 2 * inner.await_resume(); }

  decltype(std::declval<Awaitable&>().operator co_await()) inner;
};
template <class Awaitable>
task<int> doubled(Awaitable awaitable) {
  const int value = co_await Doubled<Awaitable>(awaitable);
  co_return value;
}
template <class Awaitable>
task<int> in_task(Awaitable awaitable) {
  const int value = co_await awaitable;
  co_return value;
}

// The ways in which a handler can wait for `server` through foreign code. Each doubles the reply.
std::vector<Body> indirect_asks(const casty::actor_ref<Get>& server) {
  return {[=](Context& ctx) { return doubled(ctx.ask<Get>(server)); },
          [=](Context& ctx) { return doubled(ctx.system().ask<Get>(server)); },
          [=](Context& ctx) { return doubled(in_task(lazily(lazily(ctx.ask<Get>(server))))); },
          [=](Context& ctx) { return doubled(in_task(lazily(ctx.system().ask<Get>(server)))); },
          [=](Context& ctx) { return in_task(lazily(doubled(ctx.ask<Get>(server)))); }};
}

casty::errc error_of(const Lazy& ended) {
  try {
    (void)ended.await_resume();
  } catch (const casty::error& error) {
    return error.code();
  }
  return {};
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/messaging/guest_wait: a future resumes a coroutine outside of actors") {
  const Lazy waiting = lazily(system.ask<Get>(server));
  waiting.start();
  system.run();

  SUBCASE("with the reply") {
    reply(3);
    CHECK(waiting.await_resume() == 3);
  }
  SUBCASE("at its timeout") {
    system.advance(6s);
    CHECK(error_of(waiting) == casty::errc::timeout);
  }
  SUBCASE("at the end of the system") {
    system.terminate();
    CHECK(error_of(waiting) == casty::errc::system_terminated);
  }
}

TEST_CASE_FIXTURE(Stage, "runtime/messaging/guest_wait: a destroyed coroutine is not resumed") {
  lazily(system.ask<Get>(server)).start();
  system.run();

  reply(1);
  system.advance(6s);

  CHECK(system.counts().dead == 1);
}

TEST_CASE_FIXTURE(
    Stage, "runtime/messaging/guest_wait: wrappers and lazy tasks await casty in a handler") {
  for (const Body& each : indirect_asks(server)) {
    const auto actor = start(runner(each));

    reply(4);

    CHECK(sum_of(actor) == 8);
    stop(actor);
  }
}

TEST_CASE_FIXTURE(
    Stage,
    "runtime/messaging/guest_wait: foreign code that only awaits casty does not delay a stop") {
  for (const Body& each : indirect_asks(server)) {
    stop(start(runner(each)));

    CHECK_FALSE(is_runner_alive());
    reply(4);
  }
}

TEST_CASE_FIXTURE(
    Stage,
    "runtime/messaging/guest_wait: a lazy task leaves the actor, and the handler returns to it") {
  const auto steps = [&](Context& ctx) -> Lazy {
    co_await ctx.sleep(1s);
    const int rows = co_await Query(query);
    const int more = co_await system.ask<Get>(server);
    co_return rows + more;
  };
  const auto actor = start(runner([&](Context& ctx) { return in_task(steps(ctx)); }));

  system.advance(2s);
  query->complete(1);
  system.run();
  reply(2);

  CHECK(sum_of(actor) == 3);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/messaging/guest_wait: a coroutine outlives the actor in which it began "
                  "to await a future") {
  const Lazy waiting = lazily(system.ask<Get>(server));
  stop(start(runner([&](Context&) -> task<int> {
    waiting.start();
    co_return 0;
  })));

  reply(6);
  system.run();

  CHECK(waiting.await_resume() == 6);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/messaging/guest_wait: a task outside of actors awaits a future, but "
                  "cannot be awaited") {
  auto alone = in_task(system.ask<Get>(server));
  auto nested = in_task(in_task(system.ask<Get>(server)));
  const Lazy foreign = lazily(in_task(system.ask<Get>(server)));
  foreign.start();
  system.run();

  reply(2);

  CHECK(alone.take() == 2);
  CHECK_THROWS_AS(nested.take(), casty::error);
  CHECK(error_of(foreign) == casty::errc::bad_argument);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/messaging/guest_wait: a coroutine outside of actors awaits capacity") {
  const auto actor =
      system.spawn(runner([](Context&) -> task<int> { co_return 1; }), "narrow",
                   {.mailbox = {.capacity = 1, .overflow = casty::overflow::backpressure}});
  const auto send_all = [&]() -> Lazy {
    for (int count = 0; count < 5; ++count) {
      co_await actor.send<Run>();
    }
    co_return 0;
  };
  const Lazy sending = send_all();

  sending.start();
  system.run();

  CHECK(sum_of(actor) == 5);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/messaging/guest_wait: a coroutine outside of actors reads a source") {
  auto sink = casty::open_sink<int>(system);
  auto reader = casty::read(system, sink.source());
  const auto read_one = [&]() -> Lazy {
    const std::optional<int> element = co_await reader.next();
    co_return element.value_or(0);
  };
  const Lazy reading = read_one();
  reading.start();

  sink.write(9).get();
  sink.close();
  system.advance(1s);

  CHECK(reading.await_resume() == 9);
}

}  // namespace
