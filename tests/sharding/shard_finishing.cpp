#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <list>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "support/accepted_work.hpp"
#include "support/seed_search.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

/// Adds one, and then passes to so many further meters.
struct Tick {
  int hops;
};
struct Transfer {};
struct Credit {
  casty::reply_to<casty::done> reply_to;
};
struct Read {
  casty::reply_to<std::int64_t> reply_to;
};
struct Meter : casty::protocol<Tick, Transfer, Credit, Read> {};
struct Ticked {};
constexpr casty::entity_type<Meter> meters("meters");
constexpr int meter_count = 10;

struct World {
  bool is_closed = false;                              // the handler of `Credit` returns an error
  std::map<unsigned, casty::sharded_ref<Meter>> refs;  // by node

  void tell(unsigned node, int number, Tick message) const {
    refs.at(node)[std::to_string(number % meter_count)].tell(message);
  }
};

[[nodiscard]] auto meter_at(int number) { return meters[std::to_string(number % meter_count)]; }

void host_meters(simulation::node& node, World& world) {
  using context = casty::entity_context<Meter, Ticked>;
  casty::clustered_actor_system& system = node.system();
  const auto hosted = system.host(
      meters,
      behaviors::entity(
          std::int64_t{0}, casty::on_event<Ticked>([](std::int64_t& sum, Ticked /*e*/) { ++sum; }),
          casty::on_command<Meter>(
              [&world, own = node.number()](context& ctx, Tick m) {
                ctx.persist(Ticked{});
                if (m.hops > 0) {
                  world.tell(own, m.hops, Tick{m.hops - 1});
                }
              },
              [](context& ctx, Transfer /*m*/) { ctx.outbox().tell<Credit>(meter_at(1)); },
              [&world](context& ctx, const Credit& /*m*/) -> casty::result<casty::done> {
                if (world.is_closed) {
                  return casty::error(casty::errc::unavailable, "the books are closed");
                }
                ctx.persist(Ticked{});
                return casty::done{};
              },
              [](std::int64_t sum, const Read& /*m*/) { return sum; })),
      {.num_shards = 6});
  world.refs.insert_or_assign(node.number(), hosted);
  system.started();
}

[[nodiscard]] std::int64_t total_at(simulation::node& node) {
  std::int64_t sum = 0;
  for (int number = 0; number < meter_count; ++number) {
    sum += node.system().ask<Read>(meter_at(number)).within(1min).get();
  }
  return sum;
}

// From the first node.
void tick(const World& world, int count, int hops = 0) {
  for (int number = 0; number < count; ++number) {
    world.tell(0, number, Tick{hops});
  }
}

template <class Scenario>
void explore(unsigned nodes, const Scenario& scenario) {
  const simulation::options options{
      .nodes = nodes, .node = {.log = casty::log_level::off, .storage = "sqlite:events"}};
  CHECK(simulation::explore<World>(4, options, host_meters, scenario).runs > 0);
}

// Returns the total after a restart.
[[nodiscard]] std::int64_t restart(simulation::node& node) {
  CHECK(node.system().terminate());
  node.stop();
  node.start();
  return total_at(node);
}

TEST_CASE("sharding/shard_finishing: a single node stores its tells, and those that they cause") {
  explore(1, [](simulation::cluster& nodes, World& world) {
    tick(world, 100);
    CHECK(restart(nodes[0]) == 100);

    tick(world, 2000);
    tick(world, 5, 19);
    CHECK(restart(nodes[0]) == 2200);
  });
}

TEST_CASE("sharding/shard_finishing: actors send to entities while they finish and stop") {
  const auto scenario = [](simulation::cluster& nodes, World& world) {
    casty::clustered_actor_system& system = nodes[0].system();
    const auto relay = system.spawn(behaviors::state<Tick>([&](casty::actor_context<Tick>& ctx) {
      ctx.on_exit([&] { tick(world, 30); });
      return behaviors::receive<Tick>(
          [&world](casty::actor_context<Tick>& own, Tick m) -> casty::task<void> {
            co_await own.sleep(100ms);
            world.tell(0, m.hops, Tick{0});
          });
    }));
    for (int number = 0; number < 20; ++number) {
      relay.tell<Tick>(number);
    }

    CHECK(restart(nodes[0]) == 50);
  };
  explore(1, scenario);
  explore(3, scenario);
}

// A simulated stop blocks the simulation, so this needs real nodes.
TEST_CASE("sharding/shard_finishing: nodes that stop together handle the tells of each other") {
  static constexpr casty::entity_type<Tick> tickers("tickers");
  std::atomic<int> handled = 0;
  const auto ticker = [&handled](const std::string& /*id*/) {
    return behaviors::receive<Tick>(
        [&handled](casty::actor_context<Tick>& ctx, Tick /*m*/) -> casty::task<void> {
          co_await ctx.sleep(1ms);
          ++handled;
          handled.notify_all();
        });
  };
  std::list<casty::clustered_actor_system> nodes;
  std::vector<casty::sharded_ref<Tick>> refs;
  for (int count = 0; count < 3; ++count) {
    casty::cluster_options options{.port = 0, .workers = 1, .log = casty::log_level::off};
    if (!nodes.empty()) {
      options.seed_nodes = {nodes.front().address()};
    }
    refs.push_back(
        nodes.emplace_back(options).spawn(behaviors::sharded(ticker, {.num_shards = 6}), tickers));
  }
  for (const casty::sharded_ref<Tick>& each : refs) {
    each["0"].tell(Tick{0});
  }
  for (int seen = handled; seen < 3; seen = handled) {
    handled.wait(seen);
  }

  for (std::size_t number = 0; number < 3000; ++number) {
    refs[number % 3][std::to_string(number % meter_count)].tell(Tick{0});
  }
  std::vector<std::future<bool>> stops;
  stops.reserve(nodes.size());
  for (casty::clustered_actor_system& each : nodes) {
    stops.push_back(std::async(std::launch::async, [&each] { return each.terminate(); }));
  }

  for (std::future<bool>& each : stops) {
    CHECK(each.get());
  }
  CHECK(handled == 3003);
}

TEST_CASE("sharding/shard_finishing: tells that no owner can take are counted") {
  explore(3, [](simulation::cluster& nodes, World& world) {
    REQUIRE(total_at(nodes[0]) == 0);
    nodes[1].kill();
    nodes[2].kill();
    nodes.run_for(10s);
    tick(world, 100);

    CHECK_FALSE(nodes[0].system().terminate());
  });
}

TEST_CASE("sharding/shard_finishing: tells to an owner that has just died are reported") {
  explore(3, [](simulation::cluster& nodes, World& world) {
    REQUIRE(total_at(nodes[0]) == 0);
    nodes[1].kill();
    tick(world, 100);

    CHECK_FALSE(nodes[0].system().terminate(1min));
  });
}

simulation::options counting_losses(unsigned nodes, std::int64_t& lost) {
  const auto count = [&lost](const casty::log_line& line) {
    for (const casty::log_field& each : line.fields) {
      if (each.key == "lost_messages" && line.text.starts_with("the system has terminated")) {
        lost += static_cast<std::int64_t>(each.value.natural());
      }
    }
  };
  simulation::options options{.nodes = nodes};
  options.node = {.log = casty::log_level::warning, .log_to = count, .storage = "sqlite:events"};
  return options;
}

TEST_CASE("sharding/shard_finishing: tells without a commit count as lost") {
  constexpr int tell_count = 2000;
  int runs_with_losses = 0;
  // With less time, the workers do not end, and only the destructor knows the number.
  for (std::int64_t microseconds = 800; microseconds < 200'000; microseconds *= 2) {
    std::int64_t lost = 0;
    std::int64_t stored = 0;
    bool has_finished = false;
    World world;
    const auto scenario = [&](simulation::cluster& nodes) {
      REQUIRE(total_at(nodes[0]) == 0);
      tick(world, tell_count);
      has_finished = nodes[0].system().terminate(casty::duration::nanoseconds(1000 * microseconds));
      nodes[0].stop();
      nodes[0].start();
      stored = total_at(nodes[0]);
      world.refs.clear();
    };
    (void)simulation::run(
        counting_losses(1, lost), [&](simulation::node& node) { host_meters(node, world); },
        scenario);

    CHECK(stored + lost >= tell_count);
    CHECK(lost <= tell_count);
    CHECK(has_finished == (lost == 0));
    runs_with_losses += lost != 0 ? 1 : 0;
  }
  CHECK(runs_with_losses != 0);
}

TEST_CASE("sharding/shard_finishing: messages of another node count as lost") {
  std::int64_t lost = 0;
  int handled = 0;
  const auto slow = [&handled](casty::actor_context<Tick>& ctx, Tick /*m*/) -> casty::task<void> {
    co_await ctx.sleep(100ms);
    ++handled;
  };
  const auto start = [&](simulation::node& node) {
    node.system().spawn(behaviors::receive<Tick>(slow), "slow");
  };
  (void)simulation::run(counting_losses(2, lost), start, [&](simulation::cluster& nodes) {
    const auto remote = nodes[0].system().lookup<Tick>("/user/slow", nodes[1].address()).get();
    for (int count = 0; count < 500; ++count) {
      remote.tell<Tick>(0);
    }
    nodes.run_for(1s);

    CHECK_FALSE(nodes[1].system().terminate(2s));
    CHECK(handled + lost == 500);
  });
}

TEST_CASE("sharding/shard_finishing: tells that a stopping shard does not take count as lost") {
  constexpr casty::entity_type<Tick> tickers("tickers");
  std::int64_t lost = 0;
  std::optional<casty::sharded_ref<Tick>> entities;
  const auto ticker = [&entities](const std::string& /*id*/) {
    return behaviors::state<Tick>([&entities](casty::actor_context<Tick>& ctx) {
      ctx.on_exit([&entities] {
        for (int count = 0; count < 7; ++count) {
          entities.value()["b"].tell(Tick{0});
        }
      });
      return behaviors::receive<Tick>(
          [](casty::actor_context<Tick>& own, Tick /*m*/) -> casty::task<void> {
            co_await own.sleep(1s);
          });
    });
  };
  const auto start = [&](simulation::node& node) {
    entities = node.system().spawn(behaviors::sharded(ticker, {.num_shards = 1}), tickers);
  };
  (void)simulation::run(counting_losses(1, lost), start, [&](simulation::cluster& nodes) {
    nodes.run_for(5s);
    for (int count = 0; count < 100; ++count) {
      entities.value()["a"].tell(Tick{0});
    }
    nodes.run_for(500ms);

    CHECK_FALSE(nodes[0].system().terminate(100ms));
    CHECK(lost == 107);
    entities.reset();
  });
}

TEST_CASE("sharding/shard_finishing: only a failed journal makes a failed message a lost one") {
  std::int64_t lost = 0;
  World world;
  const auto throwing = [](casty::actor_context<Tick>& ctx, Tick /*m*/) -> casty::task<void> {
    co_await ctx.sleep(2s);
    throw std::runtime_error("the handler refuses it");
  };
  const auto scenario = [&](simulation::cluster& nodes) {
    REQUIRE(total_at(nodes[0]) == 0);
    nodes[0].system().spawn(behaviors::receive<Tick>(throwing)).tell<Tick>(0);
    nodes[0].set_disk(simulation::disk_state::full);
    tick(world, 3);

    CHECK_FALSE(nodes[0].system().terminate(20s));
    CHECK(lost == 3);
    world.refs.clear();
  };
  (void)simulation::run(
      counting_losses(1, lost), [&](simulation::node& node) { host_meters(node, world); },
      scenario);
}

TEST_CASE("sharding/shard_finishing: each accepted message is handled or counted, for many seeds") {
  support::explore(support::run_accepted_work, "a counted loss");
}

TEST_CASE("sharding/shard_finishing: a shard that starts just after a rest loses nothing") {
  CHECK_NOTHROW((void)support::run_accepted_work(360));
}

TEST_CASE("persistence/entity: a delivery whose handler returns an error is retried") {
  explore(1, [](simulation::cluster& nodes, World& world) {
    world.is_closed = true;
    world.refs.at(0)["0"].tell(Transfer{});
    nodes.run_for(10s);
    CHECK(total_at(nodes[0]) == 0);

    world.is_closed = false;
    nodes.run_for(10min);

    CHECK(total_at(nodes[0]) == 1);
  });
}

}  // namespace
