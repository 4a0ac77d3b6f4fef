// Distributed data while a node terminates, or a shard waits.
#include "ddata/client/client.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "runtime/services/system_services.hpp"
#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

// Each of its two round trips would fit into the timeout.
TEST_CASE("ddata/client/client: all steps of a reserve share one deadline") {
  with_data([](data_cluster& nodes) {
    for (const unsigned other : {1U, 2U}) {
      nodes.c.inject({.kind = casty::simulation::fault_kind::delay,
                      .nodes = {other, 0},
                      .amount = casty::duration(400ms).count()});
    }
    unsigned timeouts = 0;

    for (const char* const name : {"a", "b", "c", "d", "e", "f"}) {
      const casty::duration began = nodes.c.now();
      const auto ended = nodes[0].queue<int>(name, {.timeout = 500ms}).reserve(100ms).wait();

      CHECK(nodes.c.now() - began < 650ms);
      timeouts += ended.error() == errc::timeout ? 1U : 0U;
    }
    CHECK(timeouts != 0);
  });
}

TEST_CASE("ddata/client/client: a node that terminates completes its open operations") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[1].queue<int>("q");
    for (int each = 0; each < 500; ++each) {
      (void)queue.enqueue(each);
    }
    unsigned received = 0;
    errc failure = {};
    const std::function<void()> consume = [&] {
      queue.dequeue().then([&](const casty::result<std::optional<int>>& element) {
        failure = element.error();
        if (element) {
          ++received;
          consume();
        }
      });
    };
    consume();
    nodes.c.run_for(100ms);
    for (int each = 0; each < 20'000; ++each) {
      (void)nodes[1].counter("c").increment();
    }

    nodes.c[1].stop();

    CHECK(failure == errc::system_terminated);
    CHECK(nodes[0].queue<int>("q").size().get() + received == 500);
    CHECK(nodes[0].counter("c").get().get() == 20'000);
  });
}

TEST_CASE("ddata/client/client: a termination does not drop producers behind a slow shard") {
  with_data(
      [](data_cluster& nodes) {
        const auto queue = nodes[1].queue<int>("q", {.capacity = 10});
        CHECK(queue.enqueue(0).get() == 1);
        nodes.c.run_for(12s);  // all shards load, which would otherwise occupy the slow disks
        nodes.c[0].set_disk_delay(1500ms);
        nodes.c[2].set_disk_delay(1500ms);
        (void)queue.enqueue(1);
        nodes.c.run_for(10ms);
        (void)queue.enqueue(2, {.wait = 1min});
        nodes.c.run_for(10ms);

        nodes.c[1].stop();

        nodes.c[0].set_disk_delay({});
        nodes.c[2].set_disk_delay({});
        CHECK(nodes[2].queue<int>("q").size().get() == 3);
      },
      [](simulation::node& node) { return node.system().distributed(node.journal("data.db")); });
}

casty::task<casty::behavior<int>> work_slowly(casty::actor_context<int> ctx,
                                              casty::distributed_data data) {
  auto reserving = data.queue<int>("q").reserve();
  const auto job = co_await reserving;
  co_await ctx.sleep(2s);
  auto acking = job.value().ack();
  (void)co_await acking;
  co_await ctx.sleep(2s);
  (void)data.counter("done").increment();
  co_return casty::behaviors::same;
}

TEST_CASE("ddata/client/client: handlers finish their jobs before their node leaves") {
  with_data([](data_cluster& nodes) {
    (void)nodes[1].queue<int>("q").enqueue(1);
    const auto work = [&](casty::actor_context<int>& ctx, int /*any*/) {
      return work_slowly(ctx, nodes[1]);
    };
    nodes.c[1].system().spawn(casty::behaviors::receive<int>(work)).tell(0);
    nodes.c.run_for(200ms);

    nodes.c[1].stop();

    CHECK(nodes[0].counter("done").get().get() == 1);
    CHECK_FALSE(nodes[0].queue<int>("q").destroy().get());
  });
}

TEST_CASE("ddata/client/client: waits end with the termination, and a hung job delays it by 5 s") {
  with_data([](data_cluster& nodes) {
    nodes.c.run_for(7s);  // a leave takes longer in a cluster that has just formed
    (void)nodes[2].queue<int>("q").enqueue(1);
    const auto hung = reserved(nodes[2].queue<int>("q").reserve());
    const casty::held_lock held = nodes[0].lock("l").hold().get();
    auto consumer = nodes[1].queue<int>("q").reserve(1h);
    auto waiter = nodes[1].lock("l").hold();
    nodes.c.run_for(1s);
    const auto time_to_stop = [&](unsigned node) {
      const casty::duration start = nodes.c.now();
      nodes.c[node].stop();
      return nodes.c.now() - start;
    };

    CHECK(time_to_stop(1) < 3s);
    const casty::duration delayed = time_to_stop(2);

    CHECK(delayed >= 5s);
    CHECK(delayed < 8s);
    CHECK(consumer.wait().error() == errc::system_terminated);
    CHECK(waiter.wait().error() == errc::system_terminated);
    CHECK(nodes[0].queue<int>("q").dequeue(10s).get() == 1);
  });
}

TEST_CASE("ddata/client/client: operations that time out count as failing asks, with their cause") {
  with_data([](data_cluster& nodes) {
    const auto& system = *casty::detail::services_of(nodes.c[0].system());
    const auto counter = nodes[0].counter("a");
    (void)counter.increment().get();
    CHECK(system.measures.failing_asks.read(system.now().count()).empty());
    nodes.c[1].kill();
    nodes.c[2].kill();

    CHECK(counter.increment().wait().error() == errc::timeout);

    const auto runs = system.measures.failing_asks.read(system.now().count());
    REQUIRE(runs.size() == 1);
    CHECK(has(runs[0].reason, "this node has no contact with the leader"));
  });
}

TEST_CASE("ddata/client/client: a shard at the limit of the node leaves the others their shares") {
  with_data([](data_cluster& nodes) {
    REQUIRE(casty::ddata::home_of("a", 4) != casty::ddata::home_of("users", 4));
    const auto accepted_by = [&](const char* name) {
      const auto counter = nodes[0].counter(name);
      const auto refused = std::make_shared<int>(0);
      for (int each = 0; each < 70'000; ++each) {
        counter.increment().then([refused](const auto& /*result*/) { ++*refused; });
      }
      return 70'000 - *refused;
    };

    CHECK(accepted_by("a") == 65'536);
    CHECK(accepted_by("users") == 65'536 / 4);
  });
}

}  // namespace
