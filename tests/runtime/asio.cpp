#include "casty/asio.hpp"

#include <algorithm>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>

namespace {

namespace asio = boost::asio;
namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::errc;

struct Length {
  std::string text;
  casty::reply_to<std::size_t> reply_to;
};
struct Forget {
  casty::reply_to<std::size_t> reply_to;
};
struct Reader : casty::protocol<Length, Forget> {};

behavior<Reader> reader() {
  return behaviors::receive<Reader>(
      [](const Length& m) {
        m.reply_to.tell(m.text.size());
        return behaviors::same;
      },
      behaviors::ignore<Forget>);
}

TEST_CASE("runtime/asio: a callback gets the reply on its own executor") {
  casty::actor_system system("asio");
  const auto to = system.spawn(reader());
  asio::io_context io;
  std::thread::id called_on;
  std::size_t length = 0;

  casty::async_wait(system.ask<Length>(to, "seven"),
                    asio::bind_executor(io, [&](casty::result<std::size_t> reply) {
                      called_on = std::this_thread::get_id();
                      length = reply.value();
                    }));
  io.run();  // returns when the reply has been taken, not before

  CHECK(length == 5);
  CHECK(called_on == std::this_thread::get_id());
}

TEST_CASE("runtime/asio: a future gets the reply, or the reason why there is none") {
  casty::actor_system system("asio");
  const auto to = system.spawn(reader());

  std::future<casty::result<std::size_t>> length =
      casty::async_wait(system.ask<Length>(to, "four"), asio::use_future);
  std::future<casty::result<std::size_t>> nothing =
      casty::async_wait(system.ask<Forget>(to), asio::use_future);

  CHECK(length.get().value() == 4);
  CHECK(nothing.get().error() == errc::no_reply);
}

asio::awaitable<std::size_t> total_length(casty::actor_system& system,
                                          casty::actor_ref<Reader> to) {
  std::size_t total = 0;
  for (int number = 0; number < 100; ++number) {
    const auto length =
        co_await casty::async_wait(system.ask<Length>(to, "three"), asio::use_awaitable);
    total += length.value();
  }
  co_return total;
}

TEST_CASE("runtime/asio: coroutines of Asio await replies") {
  casty::actor_system system("asio");
  const auto to = system.spawn(reader());
  asio::io_context io;

  std::vector<std::future<std::size_t>> totals;
  for (int session = 0; session < 50; ++session) {
    totals.push_back(asio::co_spawn(io, total_length(system, to), asio::use_future));
  }
  io.run();

  for (auto& total : totals) {
    CHECK(total.get() == 500);
  }
}

struct Item {
  int number;
};

// Waits in its first message until it is released, so that its mailbox fills.
behavior<Item> slow_store(std::shared_future<void> release, std::vector<int>& stored) {
  return behaviors::receive<Item>([release, &stored](const Item& m) {
    release.wait();
    stored.push_back(m.number);
    return behaviors::same;
  });
}

// Five messages to a store whose mailbox has capacity for one.
struct full_store {
  std::promise<void> release;
  std::vector<int> stored;
  std::vector<errc> sent;
  asio::io_context io;
  casty::actor_system system{"asio"};
  casty::actor_ref<Item> store =
      system.spawn(slow_store(release.get_future().share(), stored), "store",
                   {.mailbox = {.capacity = 1, .overflow = casty::overflow::backpressure}});

  full_store() {
    for (int number = 0; number < 5; ++number) {
      casty::async_wait(store.send<Item>(number),
                        asio::bind_executor(io, [&](errc failure) { sent.push_back(failure); }));
    }
  }
};

TEST_CASE("runtime/asio: a message waits for capacity without a blocked thread") {
  full_store fixture;
  fixture.release.set_value();
  fixture.io.run();
  CHECK(fixture.system.drain());

  CHECK(fixture.sent == std::vector<errc>(5, errc{}));
  // Sends that wait at the same time have no order.
  std::sort(fixture.stored.begin(), fixture.stored.end());
  CHECK(fixture.stored == std::vector<int>{0, 1, 2, 3, 4});
}

TEST_CASE("runtime/asio: a message that waits for a stopped actor ends with dead_target") {
  full_store fixture;
  fixture.system.stop(fixture.store);
  fixture.release.set_value();
  fixture.io.run();

  REQUIRE(fixture.sent.size() == 5);
  CHECK(fixture.sent.back() == errc::dead_target);
}

TEST_CASE("runtime/asio: an operation ends when its system terminates") {
  asio::io_context io;
  std::size_t ended = 0;
  {
    casty::actor_system system("asio");
    const auto to = system.spawn(reader());
    for (int number = 0; number < 10; ++number) {
      casty::async_wait(system.ask<Length>(to, "six"),
                        asio::bind_executor(io, [&](const auto&) { ++ended; }));
    }
  }
  io.run();
  CHECK(ended == 10);
}

}  // namespace
