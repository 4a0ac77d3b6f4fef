#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/local_worker.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
using casty::actor_ref;
using casty::testkit::test_system;

struct Row {
  int number;
};
struct Get {
  casty::reply_to<int> reply_to;
};

// Keeps its rows until it stops.
casty::behavior<Row> buffer(const actor_ref<Row>& next) {
  return behaviors::state<Row>([next](casty::actor_context<Row>& ctx) {
    const auto held = std::make_shared<std::vector<Row>>();
    ctx.on_exit([next, held] {
      for (const Row& each : *held) {
        next.tell(each);
      }
    });
    return behaviors::receive<Row>([held](Row m) { held->push_back(m); });
  });
}

casty::behavior<Row> writer(std::atomic<int>& written) {
  return behaviors::receive<Row>([&written](Row /*m*/) { ++written; });
}

// Ten rows pass through three buffers and a pool, each of which is older than its sender.
void start_chain(auto& spawner, std::atomic<int>& written) {
  actor_ref<Row> first = spawner.spawn(behaviors::pool(2, writer(written)));
  for (int count = 0; count < 3; ++count) {
    first = spawner.spawn(buffer(first));
  }
  for (int number = 0; number < 10; ++number) {
    first.tell<Row>(number);
  }
}

casty::behavior<Row> restless() {
  return behaviors::receive<Row>([](casty::actor_context<Row>& ctx, Row m) { ctx.self().tell(m); });
}

// Keeps the numbers that the log has for lost messages.
casty::log_hook losses_to(std::vector<std::uint64_t>& logged) {
  return [&logged](const casty::log_line& line) {
    for (const auto& each : line.fields) {
      if (each.key == "lost_messages") {
        logged.push_back(each.value.natural());
      }
    }
  };
}

TEST_CASE("runtime/system/ordered_stop: older actors handle the messages of exit actions") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    std::atomic<int> written = 0;
    test_system system(seed, {.workers = 3});
    start_chain(system, written);
    system.spawn(behaviors::setup<Row>([&written](casty::actor_context<Row>& ctx) {
      start_chain(ctx, written);
      return writer(written);
    }));

    CHECK(system.terminate());
    CHECK(written == 20);
  }
}

TEST_CASE("runtime/system/ordered_stop: the order holds on real threads") {
  std::atomic<int> written = 0;
  {
    casty::actor_system system({.workers = 3});
    start_chain(system, written);
  }
  CHECK(written == 10);
}

// The older buffer and the writer are on the other kind of worker than the younger buffer.
void check_order_with_local_worker(casty::actor_system& system) {
  std::atomic<int> written = 0;
  const casty::local_worker gui(system);
  const auto shared = system.spawn(buffer(system.spawn(writer(written), "writer", {.on = &gui})));
  const auto local = system.spawn(buffer(shared), "buffer", {.on = &gui});
  local.tell<Row>(1);

  CHECK(system.terminate());
  CHECK(written == 1);
}

TEST_CASE("runtime/system/ordered_stop: the order includes the actors of local workers") {
  casty::actor_system system({.workers = 2});
  check_order_with_local_worker(system);
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    test_system stepped(seed, {.workers = 2});
    check_order_with_local_worker(stepped);
  }
}

TEST_CASE("runtime/system/ordered_stop: terminate() has the shutdown deadline of the system") {
  int written = 0;
  test_system system(1, {.shutdown_deadline = 2min});
  const auto slow = [&written](casty::actor_context<Row>& ctx, Row /*m*/) -> casty::task<void> {
    co_await ctx.sleep(10s);
    ++written;
  };
  const auto receiver = system.spawn(behaviors::receive<Row>(slow));
  for (int number = 0; number < 3; ++number) {
    receiver.tell<Row>(number);
  }

  CHECK(system.terminate());
  CHECK(written == 3);
}

TEST_CASE("runtime/system/ordered_stop: the destructor counts the mail behind a late handler") {
  std::vector<std::uint64_t> logged;
  std::promise<void> begun;
  std::promise<void> released;
  std::uint64_t handled = 0;
  {
    casty::actor_system system({.workers = 1, .log_to = losses_to(logged)});
    const auto receiver = system.spawn(behaviors::receive<Row>([&](Row /*m*/) {
      if (++handled == 1) {
        begun.set_value();
        released.get_future().wait();
      }
    }));
    for (int number = 0; number < 100'000; ++number) {
      receiver.tell<Row>(number);
    }
    begun.get_future().wait();

    CHECK_FALSE(system.terminate(20ms));
    released.set_value();
  }
  CHECK(handled + (logged.empty() ? 0 : logged.back()) == 100'000);
}

TEST_CASE("runtime/system/ordered_stop: an actor that never rests loses only its own message") {
  std::atomic<int> written = 0;
  std::vector<std::uint64_t> logged;
  test_system system(1, {.log_to = losses_to(logged)});
  system.spawn(restless()).tell<Row>(0);
  start_chain(system, written);

  CHECK_FALSE(system.terminate(2s));

  CHECK(written == 10);
  CHECK(logged == std::vector<std::uint64_t>{1});
}

TEST_CASE("runtime/system/ordered_stop: a termination counts the messages that it cuts off") {
  std::vector<std::uint64_t> logged;
  test_system system(1, {.log_to = losses_to(logged)});
  int handled = 0;
  const auto slow = system.spawn(behaviors::receive<Row>(
      [&handled](casty::actor_context<Row>& ctx, Row /*m*/) -> casty::task<void> {
        co_await ctx.sleep(2s);
        ++handled;
      }));
  for (int number = 0; number < 10; ++number) {
    slow.tell<Row>(number);
  }

  CHECK_FALSE(system.terminate(10s));
  CHECK_FALSE(system.terminate());

  CHECK(handled == 2);
  CHECK(logged == std::vector<std::uint64_t>{8});
}

TEST_CASE("runtime/system/ordered_stop: the destructor waits for a handler beyond the deadline") {
  std::atomic<bool> is_late = false;
  std::atomic<bool> has_ended = false;
  const auto note_wait = [&is_late](const casty::log_line& line) {
    if (line.text.starts_with("the destructor of the system waits")) {
      is_late = true;
      is_late.notify_all();
    }
  };
  {
    casty::actor_system system({.log_to = note_wait, .shutdown_deadline = 20ms});
    std::atomic<bool> has_begun = false;
    const auto import = behaviors::receive<Row>([&](Row /*m*/) {
      has_begun = true;
      is_late.wait(false);
      has_ended = true;
    });
    system.spawn(import).tell<Row>(0);
    while (!has_begun) {
      std::this_thread::yield();
    }
  }
  CHECK(has_ended);
}

TEST_CASE("runtime/system/ordered_stop: a thread does not wait for a reply after the end") {
  std::optional<casty::reply_to<int>> left;
  casty::actor_system system;
  const auto gateway = system.spawn(behaviors::receive<Get>([&left](const Get& m) {
    left = m.reply_to;
    return behaviors::same;
  }));
  auto reply = system.ask<Get>(gateway).within(1h);
  std::thread waiter(
      [&reply] { CHECK(std::move(reply).wait().error() == casty::errc::system_terminated); });

  CHECK(system.terminate());
  waiter.join();
}

}  // namespace
