// Distributed data on real threads.
#include "ddata/client/client_port.hpp"

#include <chrono>
#include <cstdint>
#include <future>
#include <optional>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/io_context.hpp>

#include "casty/asio.hpp"
#include "casty/ddata.hpp"

namespace {

using namespace std::chrono_literals;

struct Visit {
  casty::reply_to<std::int64_t> reply_to;
};

// g++ 12 destroys the options of the handle twice, so they must not have a destructor.
casty::task<casty::behavior<Visit>> count_visit(casty::distributed_data data, Visit visit) {
  const std::int64_t count = co_await data.counter("visits").increment();
  visit.reply_to.tell(count);
  co_return casty::behaviors::same;
}

TEST_CASE("ddata/client/client_port: threads share handles, and a lock orders their changes") {
  casty::clustered_actor_system node({.workers = 2, .log = casty::log_level::warning});
  const auto lock = node.distributed({.num_shards = 4}).lock("l");
  const auto map = node.distributed().map<int, int>("m");
  const auto counter = node.distributed().counter("c");

  {
    std::vector<std::jthread> threads(4);
    for (std::jthread& each : threads) {
      each = std::jthread([&] {
        for (int round = 0; round < 100; ++round) {
          (void)counter.increment();
          (void)lock.hold(200us).within(100us).wait();
          const casty::held_lock held = lock.hold().get();
          (void)map.put(0, map.get(0).get().value_or(0) + 1).get();
        }
      });
    }
  }

  CHECK(map.get(0).get() == 400);
  CHECK(counter.get().get() == 400);
}

TEST_CASE(
    "ddata/client/client_port: coroutine handlers and completion tokens wait for operations") {
  casty::clustered_actor_system node({.log = casty::log_level::warning});
  const casty::distributed_data data = node.distributed({.num_shards = 2});
  const auto page = node.spawn(
      casty::behaviors::receive<Visit>([data](casty::actor_context<Visit>& /*ctx*/, Visit&& visit) {
        return count_visit(data, std::move(visit));
      }));
  boost::asio::io_context loop;
  std::uint64_t token = 0;

  casty::async_wait(node.distributed().lock("l").hold(),
                    boost::asio::bind_executor(loop, [&](casty::result<casty::held_lock> held) {
                      token = held.value().token();
                    }));
  loop.run();

  CHECK(node.ask<Visit>(page).within(60s).get() == 1);
  CHECK(token != 0);
}

TEST_CASE(
    "ddata/client/client_port: the end of a node ends all futures, while threads submit more") {
  std::optional<casty::clustered_actor_system> node;
  const casty::distributed_data data =
      node.emplace(casty::cluster_options{.log = casty::log_level::error})
          .distributed({.num_shards = 2});
  const casty::held_lock held = data.lock("l").hold().get();
  auto waiting = data.lock("l").hold();
  const std::jthread submitter([&] {
    while (data.counter("c").increment().wait().error() != casty::errc::system_terminated) {
    }
  });

  node.reset();

  CHECK_FALSE(waiting.wait().has_value());
  CHECK_FALSE(held.is_held());
}

TEST_CASE("ddata/client/client_port: a holder learns of its loss while its only worker is busy") {
  casty::cluster_options options{
      .roles = {"store"}, .required_quorum = 1, .workers = 1, .log = casty::log_level::off};
  std::promise<void> lost;
  std::promise<void> begun;
  std::promise<bool> is_held;
  casty::clustered_actor_system store(options);
  options.seed_nodes = {store.address()};
  options.roles = {};
  casty::clustered_actor_system node(options);
  const casty::distributed_options shared{.num_shards = 1, .role = "store"};
  const auto other = store.distributed(shared).lock("l");
  const casty::held_lock held = node.distributed(shared).lock("l").hold().get();
  held.on_lost([&] { lost.set_value(); });
  const auto job = [&](int /*any*/) {
    begun.set_value();
    const bool is_notified = lost.get_future().wait_for(60s) == std::future_status::ready;
    is_held.set_value(!is_notified || held.is_held());
    return casty::behaviors::same;
  };
  node.spawn(casty::behaviors::receive<int>(job)).tell(0);
  begun.get_future().wait();

  CHECK(node.terminate(2s));

  CHECK_FALSE(is_held.get_future().get());
  CHECK(other.acquire().get() > held.token());
}

}  // namespace
