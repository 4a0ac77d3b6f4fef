#include "casty/ddata/distributed.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "cluster/services/node_services.hpp"
#include "support/admin_request.hpp"
#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

struct Person {
  std::string name, email;
};

std::shared_ptr<const casty::cluster::copy_view> copies_of(simulation::node& node,
                                                           const std::string& name) {
  return casty::detail::cluster_services_of(node.system()).copies.view_of(name);
}

TEST_CASE("ddata/distributed: replicated values outlast a crash, with the agreed log in a store") {
  simulation::options options = data_nodes();
  options.node.seed_nodes.clear();
  options.node.agreed_log.engine = casty::agreed_log_engine::postgres;

  with_data(
      [](data_cluster& nodes) {
        for (unsigned crashed = 0; crashed < 3; ++crashed) {
          const auto views = nodes[(crashed + 1) % 3].counter("views");
          CHECK(views.increment(1).get() == crashed + 1);

          nodes.c[crashed].kill();

          CHECK(views.get().within(10s).get() == crashed + 1);
          nodes.c[crashed].start();
          nodes.c.run_for(10s);
        }
      },
      open_in_memory, options);
}

void run_python_program(const casty::distributed_data& d) {
  const auto views = d.counter("page-views", {.shards = 50});
  CHECK(views.increment(100).get() == 100);
  CHECK(views.decrement(10).get() == 90);
  CHECK(views.get().get() == 90);

  const auto users = d.map<std::string, Person>("users", {.shards = 50});
  CHECK(users.put("alice", Person{"Alice", "alice@example.com"}).get());
  CHECK(users.get("alice").get().value_or(Person()).email == "alice@example.com");
  CHECK(users.contains("alice").get());
  CHECK(users.erase("alice").get());

  const auto tags = d.set<std::string>("active-tags", {.shards = 50});
  CHECK(tags.add("python").get());
  CHECK_FALSE(tags.add("python").get());
  CHECK(tags.size().get() == 1);

  const auto jobs = d.queue<std::string>("work-queue", {.shards = 50});
  CHECK(jobs.enqueue("task-1").get() == 1);
  CHECK(jobs.peek().get() == "task-1");
  CHECK(jobs.dequeue().get() == "task-1");
  CHECK(jobs.dequeue().get() == std::nullopt);

  const auto lock = d.lock("deploy-lock", {.shards = 10});
  CHECK(lock.acquire().get() != 0);
  CHECK(lock.release().get());
  CHECK(lock.try_acquire().get());

  const auto pool = d.semaphore("db-pool", 5, {.shards = 10});
  CHECK(pool.acquire().get() != 0);
  CHECK(pool.release().get());

  std::vector<casty::future<casty::barrier_passed>> arrivals;
  for (const char* const party : {"a", "b", "c"}) {
    arrivals.push_back(d.barrier("phase-1", {.party = party}).arrive(3));
  }
  for (auto& each : arrivals) {
    CHECK(each.wait().has_value());
  }
}

TEST_CASE("ddata/distributed: the program of the Python library runs on one, two and three nodes") {
  for (const unsigned count : {1U, 2U, 3U}) {
    CAPTURE(count);
    with_data(
        [&](data_cluster& nodes) {
          run_python_program(nodes[count - 1]);
          const auto kept = nodes.c[0].system().distributed(casty::in_memory_journal());
          CHECK(kept.counter("hits", {.timeout = 5s}).increment(10).get() == 10);
          CHECK(nodes[0].counter("hits").get().get() == 0);
        },
        [](simulation::node& node) { return node.system().distributed(); }, data_nodes(count));
  }
}

TEST_CASE("ddata/distributed: a second call returns the same object, unless its options differ") {
  with_data([](data_cluster& nodes) {
    casty::clustered_actor_system& node = nodes.c[0].system();
    const auto refusal = [&](const casty::distributed_options& options) {
      return thrown_by([&] { (void)node.distributed(options); });
    };

    CHECK(node.distributed() == nodes[0]);
    CHECK(node.distributed({.name = "data", .journal = casty::in_memory_journal()}) == nodes[0]);
    CHECK(node.distributed({.name = "other"}) != nodes[0]);
    CHECK(has(refusal({.num_shards = 5}), "'data' with another num_shards"));
    CHECK(has(refusal({.name = "data", .journal = nodes.c[0].journal("a")}), "another journal"));
    CHECK(has(refusal({.replication = {.replicas = 1}}), "another replication"));
    CHECK(has(refusal({.role = "keeper"}), "another role"));
  });
}

TEST_CASE("ddata/distributed: impossible options and names are refused, and named") {
  with_data([](data_cluster& nodes) {
    const auto refusal = [&](const casty::distributed_options& options) {
      return thrown_by([&] { (void)nodes.c[0].system().distributed(options); });
    };
    const auto handle = [&](const std::string& name, const casty::structure_options& options) {
      return thrown_by([&] { (void)nodes[0].counter(name, options); });
    };

    CHECK(has(refusal({.name = "a", .num_shards = 0}), "num_shards of 'a' is 0"));
    CHECK(has(refusal({.name = "b", .replication = {.replicas = 0}}), "replicas of 'b' is 0"));
    CHECK(has(refusal({.name = "c", .replication = {.min_acks = 3}}), "min_acks of 'c' is 3"));
    CHECK(has(refusal({.name = "a b"}), "bad_name"));
    CHECK(refusal({.name = "a"}).empty());
    CHECK(has(handle("", {}), "bad_name: the name of counter '' has 0 bytes"));
    CHECK(has(handle(std::string(257, 'x'), {}), "has 257 bytes"));
    CHECK(handle(std::string(256, '\n'), {}).empty());
    CHECK(has(handle("c", {.shards = 0}), "shards of counter 'c' is 0"));
    CHECK(has(handle("c", {.timeout = 0s}), "timeout of counter 'c' must be positive"));
    CHECK(has(handle("c", {.party = "p"}), "only a barrier has parties"));
    CHECK(has(thrown_by([&] { (void)nodes[0].barrier("b", {.party = std::string(257, 'p')}); }),
              "party of barrier 'b' has 257 bytes"));
    CHECK(has(thrown_by([&] { (void)nodes[0].semaphore("s", 0); }), "permits of semaphore 's'"));
  });
}

TEST_CASE("ddata/distributed: the configuration provides the shards and the replicas") {
  simulation::options options = data_nodes();
  options.node.config = casty::parse_config(R"(
    [defaults.mailbox]
    capacity = 1
    [defaults.replication]
    min_acks = 1
    [actors.data]
    sharding = { num_shards = 5 }
    replication = { replicas = 1 }
  )");
  with_data(
      [](data_cluster& nodes) {
        const auto view = copies_of(nodes.c[0], "data");
        for (unsigned each = 0; each < 30; ++each) {
          (void)nodes[each % 3].counter("c").increment();
        }

        CHECK(view->shards.size() == 5);
        CHECK(view->rules == casty::cluster::replication_rules{1, 1});
        nodes.c.run_for(100ms);
        CHECK(nodes[0].counter("c").get().get() == 30);
      },
      [](simulation::node& node) { return node.system().distributed(); }, options);
}

TEST_CASE(
    "ddata/distributed: without a member of its role, an operation times out with the reason") {
  with_data(
      [](data_cluster& nodes) {
        const casty::duration start = nodes.c.now();

        const std::string text = failure_of(nodes[0].counter("c", {.timeout = 2s}).increment());

        CHECK(has(text, "casty: timeout: distributed data: increment of counter 'c' after 2 s: "));
        CHECK(has(text, "keeper"));
        CHECK(nodes.c.now() - start < 2100ms);
      },
      [](simulation::node& node) { return node.system().distributed({.role = "keeper"}); });
}

TEST_CASE("ddata/distributed: a shared journal refuses another number of shards") {
  std::uint32_t num_shards = 2;
  with_data(
      [&](data_cluster& nodes) {
        CHECK(nodes[0].counter("c").increment().get() == 1);
        const auto restart_with = [&](std::uint32_t shards) {
          nodes.c[0].stop();
          num_shards = shards;
          nodes.c[0].start();
        };

        restart_with(64);
        CHECK(has(failure_of(nodes[0].counter("c").increment()), "the shard cannot start"));
        restart_with(2);
        CHECK(nodes[0].counter("c").get().get() == 1);
      },
      [&](simulation::node& node) {
        return node.system().distributed(
            {.journal = node.shared_journal("db"), .num_shards = num_shards});
      },
      data_nodes(1));
}

TEST_CASE("ddata/distributed: a node with another kind of journal is refused") {
  for (const bool is_shared : {true, false}) {
    const auto open = [](simulation::node& node, bool shares) {
      return node.system().distributed(
          {.name = "kept", .journal = shares ? node.shared_journal("db") : node.journal("file")});
    };
    with_data([&](data_cluster& nodes) {
      nodes.c[2].system().started();
      const casty::distributed_data first = open(nodes.c[0], is_shared);
      (void)open(nodes.c[1], is_shared);
      CHECK(first.counter("c").increment().get() == 1);

      CHECK(has(thrown_by([&] { (void)open(nodes.c[2], !is_shared); }), "in a shared journal"));

      nodes.c.run_for(5s);
      CHECK(first.counter("c").increment().get() == 2);
    });
  }
}

TEST_CASE("ddata/distributed: open operations are bounded, and a release still gets through") {
  with_data([](data_cluster& nodes) {
    const auto counter = nodes[0].counter("c");
    const auto lock = nodes[0].lock("l");
    CHECK(lock.try_acquire().get());
    for (int each = 0; each < 65'536; ++each) {
      (void)counter.increment();
    }

    casty::future<std::int64_t> refused = counter.increment();
    casty::future<bool> released = lock.release();

    CHECK(has(failure_of(std::move(refused)), "mailbox_full"));
    CHECK(released.get());
    nodes.c.run_for(1s);
    CHECK(counter.get().get() == 65'536);
  });
}

TEST_CASE("ddata/distributed: open bytes are bounded") {
  with_data(
      [](data_cluster& nodes) {
        const auto queue = nodes[0].queue<std::string>("q");
        const std::string element(1'000'000, 'x');
        for (int each = 0; each < 67; ++each) {
          (void)queue.enqueue(element);
        }

        CHECK(queue.enqueue(element).wait().error() == errc::mailbox_full);
      },
      [](simulation::node& node) { return node.system().distributed({.role = "nobody"}); },
      data_nodes(1));
}

TEST_CASE("ddata/distributed: handles outlive their node, and fail after it has left") {
  with_data([](data_cluster& nodes) {
    const auto counter = nodes[2].counter("c");
    const casty::held_lock held = nodes[0].lock("l").hold().get();
    casty::future<casty::held_lock> waiting = nodes[1].lock("l").hold();

    (void)admin_request(nodes.c, 1, "leave");
    CHECK(waiting.wait().error() == errc::unavailable);
    auto& sessions = casty::detail::cluster_services_of(nodes.c[1].system()).sessions;
    nodes.c.eventually("it has left", [&] { return sessions.view()->has_left; }, 10s);
    CHECK(has(failure_of(nodes[1].counter("c").get()), "this node has left its cluster"));
    nodes.c[2].stop();
    CHECK(counter.increment().wait().error() == errc::system_terminated);
  });
}

TEST_CASE("ddata/distributed: with min_acks = 0, only operations without claims work") {
  with_data(
      [](data_cluster& nodes) {
        const auto queue = nodes[0].queue<int>("q");
        CHECK(queue.enqueue(7).get() == 1);

        CHECK(has(failure_of(nodes[0].lock("l").hold()), "with min_acks = 0"));
        CHECK(queue.reserve().wait().error() == errc::bad_argument);
        CHECK(nodes[0].barrier("b").arrive(1).wait().error() == errc::bad_argument);
        CHECK(queue.dequeue().get() == 7);
      },
      [](simulation::node& node) {
        return node.system().distributed({.num_shards = 2, .replication = {.min_acks = 0}});
      });
}

TEST_CASE(
    "ddata/distributed: a survey lists the first structures of each kind, with their claims") {
  with_data([](data_cluster& nodes) {
    for (int each = 0; each < 1000; ++each) {
      (void)nodes[0].counter("c" + std::to_string(1000 + each)).increment(each);
      (void)nodes[0].set<int>("numbers").add(each);
    }
    const casty::held_lock held = nodes[1].lock("say \"hi\"").hold().get();
    const auto waiting = nodes[2].lock("say \"hi\"").hold();
    nodes.c.run_for(1s);

    CHECK(has(admin_request(nodes.c, 0, "data"), R"("survey":1)"));
    nodes.c.run_for(1s);
    const std::string reply = admin_request(nodes.c, 0, "data 1");

    CHECK(has(reply, R"({"kind":"counter","name":"c1007","size":7,)"));
    CHECK_FALSE(has(reply, "c1999"));
    CHECK(has(reply, R"("kinds_with_more":["counter"],"silent_shards":"")"));
    CHECK(has(reply, R"({"kind":"set","name":"numbers","size":1000,)"));
    CHECK(has(reply, R"("name":"say \"hi\"")"));
    CHECK(has(reply, R"("holders":[{"node":"node1:1","token":")" + std::to_string(held.token())));
    CHECK(has(reply, R"("waiters":[{"node":"node2:1","token":null)"));
    CHECK(has(admin_request(nodes.c, 0, "data 2"), "the survey 2 is unknown"));
  });
}

}  // namespace
