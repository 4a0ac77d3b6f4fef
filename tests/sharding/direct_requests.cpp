// Hosted asks of an actor on the node of their entity.
#include <chrono>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "runtime/scheduler/worker_pool.hpp"
#include "support/direct_asks.hpp"
#include "support/seed_search.hpp"

namespace direct_requests_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

struct Add {
  casty::reply_to<int> reply_to;
};
struct Read {
  casty::reply_to<int> reply_to;
};
struct Fail {
  casty::reply_to<int> reply_to;
};
struct Counter : casty::protocol<Add, Read, Fail> {};
struct Added {};
struct Run {
  int times;
  casty::reply_to<std::vector<casty::errc>> reply_to;
};

namespace {

constexpr casty::entity_type<Counter> counters("counters");

void host_counters(casty::clustered_actor_system& node) {
  using context = casty::entity_context<Counter, Added>;
  node.host(counters,
            behaviors::entity(0, casty::on_event<Added>([](int& count, Added /*e*/) { ++count; }),
                              casty::on_command<Counter>(
                                  [](context& ctx, int count, const Add& /*m*/) {
                                    ctx.persist(Added{});
                                    return count + 1;
                                  },
                                  [](int count, const Read& /*m*/) { return count; },
                                  [](int /*count*/, const Fail& /*m*/) -> int {
                                    throw std::runtime_error("as requested");
                                  })),
            {.num_shards = 1});
}

// Lets an actor ask one entity several times in a row. The result has the failures.
template <class Message>
casty::future<std::vector<casty::errc>> ask_in_actor(casty::clustered_actor_system& node,
                                                     const std::string& id, int times) {
  const auto run = [id](casty::actor_context<Run>& ctx,
                        Run m) -> casty::task<std::vector<casty::errc>> {
    std::vector<casty::errc> failures;
    for (int count = 0; count < m.times; ++count) {
      auto asking = ctx.ask<Message>(counters[id]).outcome();
      const casty::result<int> reply = co_await asking;
      if (!reply) {
        failures.push_back(reply.error());
      }
    }
    co_return failures;
  };
  return node.ask<Run>(node.spawn(behaviors::receive<Run>(run)), times).within(120s);
}

// The entity "a" has just replied.
void on_one_node(const std::function<void(simulation::cluster&)>& scenario) {
  simulation::options options{.nodes = 1, .length = {}};
  options.node.storage = "sqlite:events";
  options.node.log = casty::log_level::off;
  const auto start = [](simulation::node& node) { host_counters(node.system()); };
  (void)simulation::run(options, start, [&](simulation::cluster& c) {
    c.run_for(5s);
    REQUIRE(c[0].system().ask<Read>(counters["a"]).get() == 0);
    scenario(c);
  });
}

TEST_CASE("sharding/direct_requests: an ask that succeeds takes no turn of the shard actor") {
  on_one_node([](simulation::cluster& c) {
    const auto& routing = pool_of(*casty::detail::services_of(c[0].system())).first_routing_thread;
    const std::uint64_t before = routing.load()->handled;

    CHECK(ask_in_actor<Read>(c[0].system(), "a", 200).get().empty());

    CHECK(routing.load()->handled - before < 10);
  });
}

TEST_CASE("sharding/direct_requests: a failed write is retried, and is applied once") {
  on_one_node([](simulation::cluster& c) {
    c.inject({.kind = simulation::fault_kind::failing_disk, .lasts = 1s, .nodes = {0}});

    CHECK(ask_in_actor<Add>(c[0].system(), "a", 3).get().empty());

    CHECK(c[0].system().ask<Read>(counters["a"]).get() == 3);
  });
}

TEST_CASE("sharding/direct_requests: a request ends at its deadline if the disk hangs") {
  on_one_node([](simulation::cluster& c) {
    c[0].set_disk_delay(20s);

    const std::vector<casty::errc> failures = ask_in_actor<Add>(c[0].system(), "a", 1).get();
    c.heal();

    CHECK(failures == std::vector{casty::errc::timeout});
    CHECK(c[0].system().ask<Read>(counters["a"]).within(120s).get() <= 1);
  });
}

TEST_CASE("sharding/direct_requests: each message counts once and in order, whatever fails") {
  support::explore(support::run_direct_asks);
}

// Ticks and the asks of this thread adopt requests while their entities reply.
TEST_CASE("sharding/direct_requests: on real threads, each ask ends once, and in its own way") {
  casty::clustered_actor_system node(
      {.workers = 3, .log = casty::log_level::off, .storage = "memory"});
  host_counters(node);
  constexpr int times = 2000;
  std::vector<casty::future<std::vector<casty::errc>>> runs;
  for (const char* const id : {"a", "b", "b", "c"}) {
    runs.push_back(ask_in_actor<Add>(node, id, times));
  }
  auto failing = ask_in_actor<Fail>(node, "d", 50);

  while (node.ask<Read>(counters["a"]).get() < times / 2) {
  }

  for (auto& each : runs) {
    CHECK(std::move(each).get().empty());
  }
  CHECK(std::move(failing).get() == std::vector(50, casty::errc::handler_failed));
  CHECK(node.ask<Read>(counters["a"]).get() == times);
  CHECK(node.ask<Read>(counters["b"]).get() == 2 * times);
}

}  // namespace

}  // namespace direct_requests_test
