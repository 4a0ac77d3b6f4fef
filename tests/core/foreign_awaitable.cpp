#include "casty/core/foreign_awaitable.hpp"

#include <chrono>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "support/other_library.hpp"
#include "support/seeds.hpp"

namespace {

using namespace other_library;
using namespace std::chrono_literals;
using casty::task;
using Handle = std::coroutine_handle<>;

template <class Function>
struct Suspends : std::suspend_always {
  explicit Suspends(Function called) : function(called) {}
  template <class Promise>
  auto await_suspend(std::coroutine_handle<Promise> waiting) {
    (void)waiting.promise();
    return function(waiting);
  }
  Function function;
};
template <class Function>
Body awaiting(Function function, int times = 1) {
  return [=](Context&) -> task<int> {
    Suspends awaiter(function);
    for (int count = 0; count < times; ++count) {
      co_await awaiter;
    }
    co_return 1;
  };
}

struct WithMember {
  Query operator co_await() const& { return Query(*open); }
  Query** open;
};
struct WithFree {
  Query** open;
};
Query operator co_await(WithFree operand) { return Query(*operand.open); }

template <class Result>
struct Gives : std::suspend_always {
  explicit Gives(std::unique_ptr<int>& source) : value(&source) {}
  static void await_suspend(Handle waiting) { waiting.resume(); }
  Result await_resume() { return static_cast<Result&&>(*value); }
  std::unique_ptr<int>* value;
};

TEST_CASE_FIXTURE(Stage, "core/foreign_awaitable: a handler resumes in a turn of its actor") {
  const auto actor = start(runner([&](Context&) { return query_rows(this); }));

  query->complete(7);

  CHECK(*token == 0);
  CHECK(sum_of(actor) == 7);
  CHECK(system.drain(1s));
}

TEST_CASE_FIXTURE(Stage,
                  "core/foreign_awaitable: each form of await_suspend can continue at once") {
  Body body;
  SUBCASE("inline, without a growing stack") {
    body = awaiting([](Handle waiting) { waiting.resume(); }, 50'000);
  }
  SUBCASE("false") {
    body = awaiting([](Handle) { return false; });
  }
  SUBCASE("true, after an inline resumption") {
    body = awaiting([](Handle waiting) {
      waiting.resume();
      return true;
    });
  }
  SUBCASE("its own handle") {
    body = awaiting([](Handle waiting) { return waiting; });
  }
  SUBCASE("another thread, before await_suspend returns") {
    body = awaiting([](Handle waiting) {
      std::thread(waiting).join();
      return std::noop_coroutine();
    });
  }

  CHECK(result_of(body) == 1);
}

TEST_CASE_FIXTURE(Stage, "core/foreign_awaitable: member and free operators give the awaiter") {
  const auto actor = start(runner([&](Context&) -> task<int> {
    const WithMember member{&query};
    const WithFree free{&query};
    const int first = co_await member;
    const int second = co_await free;
    co_return first + second;
  }));

  query->complete(1);
  system.run();
  query->complete(2);

  CHECK(sum_of(actor) == 3);
}

TEST_CASE_FIXTURE(Stage, "core/foreign_awaitable: results may be references or move-only") {
  const int result = result_of([](Context&) -> task<int> {
    auto owned = std::make_unique<int>(4);
    const auto& same = co_await Gives<std::unique_ptr<int>&>(owned);
    CHECK(&same == &owned);
    const auto moved = co_await Gives<std::unique_ptr<int>>(owned);
    co_return *moved;
  });

  CHECK(result == 4);
}

TEST_CASE_FIXTURE(Stage,
                  "core/foreign_awaitable: an exception of await_suspend fails the handler") {
  start(runner(awaiting([](Handle) { throw std::runtime_error("no connection"); })));

  CHECK(log.find("no connection") != std::string::npos);
  CHECK_FALSE(is_runner_alive());
}

TEST_CASE_FIXTURE(Stage,
                  "core/foreign_awaitable: a destroyed handle fails the await with no_reply") {
  start(runner([&](Context&) { return query_rows(this); }));

  query->handle.destroy();
  system.run();

  CHECK(log.find("no_reply: Query has destroyed") != std::string::npos);
  CHECK(token.use_count() == 1);
}

TEST_CASE_FIXTURE(Stage, "core/foreign_awaitable: a failed drain names the awaitable") {
  start(runner([&](Context&) { return query_rows(this); }));

  CHECK_FALSE(system.drain(1h));
  system.run();

  CHECK(log == "the system waits for a suspended handler: Query");
  query->complete(1);
}

TEST_CASE_FIXTURE(Stage,
                  "core/foreign_awaitable: a task that its own actor resumes continues inline") {
  const int result = result_of([&](Context&) -> task<int> {
    auto started = query_rows(this);
    query->complete(5);
    co_return started.done() ? started.take() : 0;
  });

  CHECK(result == 5);
}

TEST_CASE_FIXTURE(Stage,
                  "core/foreign_awaitable: a destroyed task keeps its frames for the library") {
  const auto outer = [&]() -> task<int> {
    const auto local = token;
    const int rows = co_await query_rows(this);
    co_return rows + *local;
  };
  start(runner([&](Context&) -> task<int> {
    (void)outer();
    co_return 0;
  }));
  CHECK(token.use_count() == 3);

  query->complete(1);
  system.run();

  CHECK(token.use_count() == 1);
  CHECK(*token == 0);
}

TEST_CASE("core/foreign_awaitable: waiting actors migrate, and other actors resume them") {
  support::under_seeds<int>(
      [](casty::testkit::test_system& system, int&) {
        const auto library = system.spawn(casty::behaviors::receive<Handle>([](Handle waiting) {
          waiting.resume();
          return casty::behaviors::same;
        }));
        std::vector<casty::actor_ref<Runner>> actors;
        for (int count = 0; count < 6; ++count) {
          actors.push_back(system.spawn(
              runner(awaiting([library](Handle waiting) { library.tell(waiting); }, 10))));
          actors.back().tell(Run{});
        }

        for (const auto& each : actors) {
          CHECK(system.ask<Get>(each).get() == 1);
        }
      },
      3);
}

TEST_CASE("core/foreign_awaitable: threads resume handlers while their actors stop") {
  std::mutex mutex;
  std::vector<std::jthread> threads;
  casty::actor_system system({.workers = 2, .log = casty::log_level::error});
  const auto on_thread = [&](Handle waiting) {
    const std::scoped_lock lock(mutex);
    threads.emplace_back(waiting);
  };

  for (int count = 0; count < 20; ++count) {
    const auto actor = system.spawn(runner(awaiting(on_thread, 3)));
    actor.tell(Run{});
    auto sum = system.ask<Get>(actor).within(60s);
    actor.tell(Run{});
    CHECK(sum.get() == 1);
    system.stop(actor);
  }

  CHECK(system.drain(60s));
}

}  // namespace
