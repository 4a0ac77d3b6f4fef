// Workers that run the routing worker themselves, and the routing thread that stands in.
#include "runtime/messaging/borrowing.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "runtime/system/own_actors.hpp"

namespace borrowing_test {

namespace {

namespace behaviors = casty::behaviors;
namespace detail = casty::detail;
using casty::duration;

constexpr std::chrono::seconds patience(60);
constexpr std::size_t senders = 4;
constexpr std::size_t entities = 6;

struct Step {
  std::uint32_t sender;
  std::int64_t number;
};
struct Ping {
  casty::reply_to<bool> reply_to;
};
struct Cell : casty::protocol<Step, Ping> {};
struct Go {
  casty::reply_to<bool> reply_to;
};
struct Where {
  casty::reply_to<std::thread::id> reply_to;
};

struct cell_node {
  explicit cell_node(unsigned workers)
      : node({.workers = workers,
              .log = casty::log_level::error,
              .config = casty::parse_config("[actors.0]\ndispatcher = 'blocking'"),
              .storage = "memory"}) {}

  [[nodiscard]] casty::behavior<Cell> make_cell(const std::string& id) {
    return behaviors::receive<Cell>(
        [this, own = std::stoul(id)](casty::actor_context<Cell>& ctx, Step m) {
          faults += last_steps.at(m.sender).at(own).exchange(m.number) == m.number - 1 ? 0 : 1;
          if (m.number % 101 == 0) {
            casty::passivate(ctx);
          }
          return behaviors::same;
        },
        [](const Ping& /*m*/) { return true; });
  }
  template <class Protocol>
  [[nodiscard]] casty::actor_ref<Protocol> spawn_routing(casty::behavior<Protocol> first) {
    return detail::ref_access::make<Protocol>(detail::spawn_own(
        detail::services_of(node), std::move(first), {}, {.home = detail::own_home::of_shard}));
  }

  std::array<std::array<std::atomic<std::int64_t>, entities>, senders> last_steps = {};
  std::atomic<int> faults = 0;
  casty::clustered_actor_system node;
  casty::sharded_ref<Cell> cells =
      node.spawn(behaviors::sharded([this](const std::string& id) { return make_cell(id); },
                                    {.num_shards = 3}),
                 "cells");
};

// Bursts of tells take the direct path or the shard actor, depending on the other senders.
casty::task<casty::behavior<Go>> send_bursts(casty::actor_context<Go>& ctx,
                                             casty::sharded_ref<Cell> cells, std::uint32_t sender,
                                             Go m) {
  std::array<std::int64_t, entities> numbers = {};
  for (std::size_t round = 0; round < 2000; ++round) {
    const std::size_t to = (round * (sender + 1)) % entities;
    const auto entity = cells[std::to_string(to)];
    for (std::size_t left = round % 7; left != 0; --left) {
      entity.tell(Step{sender, ++numbers.at(to)});
    }
    auto asked = ctx.ask<Ping>(entity).within(patience);
    (void)co_await asked;
  }
  m.reply_to.tell(true);
  co_return behaviors::stopped;
}

TEST_CASE("runtime/messaging/borrowing: messages keep their order across passivations") {
  for (const unsigned workers : {1U, 2U, 8U}) {
    cell_node t(workers);
    std::vector<casty::future<bool>> ends;
    for (std::uint32_t sender = 0; sender < senders; ++sender) {
      const auto send = [&t, sender](casty::actor_context<Go>& ctx, const Go& m) {
        return send_bursts(ctx, t.cells, sender, m);
      };
      ends.push_back(t.node.ask<Go>(t.node.spawn(behaviors::receive<Go>(send))).within(patience));
    }

    for (casty::future<bool>& each : ends) {
      CHECK(each.wait().has_value());
    }
    CHECK(t.faults == 0);
  }
}

TEST_CASE("runtime/messaging/borrowing: the sender's thread runs the routing worker") {
  cell_node t(1);
  const auto routing = t.spawn_routing(
      behaviors::receive<Where>([](const Where& /*m*/) { return std::this_thread::get_id(); }));
  const auto compare = [routing](casty::actor_context<Go>& ctx,
                                 Go m) -> casty::task<casty::behavior<Go>> {
    auto asked = ctx.ask<Where>(routing).within(patience);
    const std::thread::id thread = co_await asked;
    m.reply_to.tell(thread == std::this_thread::get_id());
    co_return behaviors::same;
  };
  const auto asker = t.node.spawn(behaviors::receive<Go>(compare));

  // The routing thread may just have the worker, for a timer.
  bool is_borrowed = false;
  for (const auto end = std::chrono::steady_clock::now() + patience;
       !is_borrowed && std::chrono::steady_clock::now() < end;) {
    is_borrowed = t.node.ask<Go>(asker).within(patience).get();
  }

  CHECK(is_borrowed);
}

TEST_CASE("runtime/messaging/borrowing: a message is routed although its sender blocks at once") {
  cell_node t(1);
  const auto send_and_block = [&t](const Go& /*m*/) {
    t.cells["0"].tell(Step{0, 1});  // that entity has a thread of its own
    for (const auto end = std::chrono::steady_clock::now() + patience;
         t.last_steps[0][0] == 0 && std::chrono::steady_clock::now() < end;) {
      std::this_thread::yield();
    }
    return t.last_steps[0][0] == 1;
  };
  (void)t.node.ask<Ping>(t.cells["1"]).within(patience).get();

  CHECK(t.node.ask<Go>(t.node.spawn(behaviors::receive<Go>(send_and_block)))
            .within(2 * patience)
            .get());
}

TEST_CASE("runtime/messaging/borrowing: a timer of a borrowed run wakes the routing thread") {
  cell_node t(1);
  const auto sleep = [](casty::actor_context<Go>& ctx, Go m) -> casty::task<casty::behavior<Go>> {
    auto pause = ctx.sleep(duration::milliseconds(3));
    co_await pause;
    m.reply_to.tell(true);
    co_return behaviors::same;
  };
  const auto sleeper = t.spawn_routing(behaviors::receive<Go>(sleep));

  // Without the wake-up, each reply would wait for another timer of the routing worker.
  for (int round = 0; round < 100; ++round) {
    REQUIRE(t.node.ask<Go>(sleeper).within(patience).wait().has_value());
  }
}

}  // namespace

}  // namespace borrowing_test
