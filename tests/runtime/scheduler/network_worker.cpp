// The workers on which the entities of a real node run.
#include "runtime/scheduler/network_worker.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/part_messages.hpp"
#include "support/awaited_log.hpp"
#include "support/observed_account.hpp"

namespace network_worker_test {

struct Compute {
  int steps;
  casty::reply_to<unsigned> reply_to;  // the number of the worker
};
struct Computed {};
struct Again {};

}  // namespace network_worker_test

namespace {

using network_worker_test::Compute;
using network_worker_test::Computed;

constexpr casty::entity_type<Compute> computers("computers");

struct computing_node {
  explicit computing_node(unsigned workers, const casty::log_hook& log = {})
      : node({.workers = workers,
              .log = log ? casty::log_level::warning : casty::log_level::error,
              .log_to = log,
              .storage = "memory"}) {
    const auto compute = [](int /*state*/, const Compute& m) {
      for (std::atomic<int> step = 0; step < m.steps; ++step) {
      }
      return casty::detail::worker::current()->number;
    };
    node.host(computers,
              casty::behaviors::entity(0, casty::on_event<Computed>([](int&, Computed) {}),
                                       casty::on_command<Compute>(compute)),
              {.num_shards = 12});
  }

  /// Asks 60 entities at once, and counts the replies of each worker.
  [[nodiscard]] std::map<unsigned, int> ask_all(int steps) {
    std::vector<casty::future<unsigned>> replies;
    replies.reserve(60);
    for (int id = 0; id < 60; ++id) {
      replies.push_back(node.ask<Compute>(computers[std::to_string(id)], steps));
    }
    std::map<unsigned, int> counts;
    for (casty::future<unsigned>& each : replies) {
      ++counts[std::move(each).get()];
    }
    return counts;
  }

  casty::clustered_actor_system node;
};

TEST_CASE("runtime/scheduler/network_worker: busy entities use both of two workers") {
  computing_node t(2);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);

  int elsewhere = 0;
  while (elsewhere < 10 && std::chrono::steady_clock::now() < deadline) {
    elsewhere = t.ask_all(50'000)[1];
  }

  CHECK(elsewhere >= 10);
}

/// Blocks one worker with an ordinary actor, as long as it exists.
class blocked_worker {
 public:
  explicit blocked_worker(casty::actor_system& system) {
    const auto begun = std::make_shared<std::promise<unsigned>>();
    std::future<unsigned> worker = begun->get_future();
    const auto block = [begun, end = end_.get_future().share()](int /*any*/) {
      begun->set_value(casty::detail::worker::current()->number);
      end.wait();
      return casty::behaviors::same;
    };
    system.spawn(casty::behaviors::receive<int>(block)).tell(0);
    number = worker.get();
  }

  unsigned number = 0;

 private:
  std::promise<void> end_;
};

TEST_CASE("runtime/scheduler/network_worker: shards start on routing threads, but no entity does") {
  namespace detail = casty::detail;
  for (const unsigned workers : {1U, 2U, 3U, 4U, 8U, 16U}) {
    computing_node t(workers);
    detail::worker_pool& pool = detail::pool_of(*detail::services_of(t.node));

    std::set<const detail::worker*> homes{&detail::home_beside_network(pool),
                                          &detail::home_for_proxy(pool)};
    for (int shard = 0; shard < 12; ++shard) {
      homes.insert(&detail::home_for_shard(pool));
    }

    CHECK(pool.workers.size() == workers);
    CHECK(homes.size() == (workers < 8 ? 1 : 2 + (workers / 8)));
    for (const detail::worker* const each : homes) {
      CHECK(each->use == detail::worker_use::routing);
    }
    CHECK(t.ask_all(0).rbegin()->first < workers);
    CHECK((detail::home_for_proxy(pool).inbox->usual_borrower != nullptr) == (workers < 8));
    CHECK(casty::metrics_of(t.node).find("casty_worker_delay_seconds")->series.size() ==
          workers + 1);
  }
}

TEST_CASE("runtime/scheduler/network_worker: a node without shards has no routing thread") {
  casty::clustered_actor_system node({.workers = 1, .log = casty::log_level::error});

  CHECK(casty::detail::home_for_proxy(pool_of(*casty::detail::services_of(node))).number == 0);
}

TEST_CASE("runtime/scheduler/network_worker: entities start beside a blocked worker") {
  computing_node t(2);
  const casty::detail::worker_pool& pool = pool_of(*casty::detail::services_of(t.node));
  const blocked_worker blocked(t.node);
  while (!pool.workers[blocked.number]->has_long_turns()) {
    std::this_thread::yield();
  }

  CHECK(t.ask_all(0)[1 - blocked.number] == 60);
}

TEST_CASE("runtime/scheduler/network_worker: replicated entities avoid a blocked first worker") {
  computing_node t(2);
  casty::detail::worker_pool& pool = pool_of(*casty::detail::services_of(t.node));
  std::list<blocked_worker> blocked;
  // The thread of the first worker may just have lost its core, which also counts as behind.
  while (casty::detail::home_for_replicated_entity(pool).number != 0 ||
         casty::detail::home_for_replicated_entity(pool).number != 0) {
    std::this_thread::yield();
  }

  while (blocked.emplace_back(t.node).number != 0) {
    blocked.clear();
  }
  while (!pool.workers[0]->has_long_turns()) {
    std::this_thread::yield();
  }

  CHECK(casty::detail::home_for_replicated_entity(pool).number == 1);
}

TEST_CASE(
    "runtime/scheduler/network_worker: a node routes and replicates with its worker blocked") {
  std::atomic<bool> is_stored = false;
  casty::cluster_options options{.required_quorum = 1, .workers = 1, .log = casty::log_level::off};
  casty::clustered_actor_system healthy(options);
  options.seed_nodes = {healthy.address()};
  casty::clustered_actor_system node(options);
  const auto spawn = [](casty::clustered_actor_system& host) {
    const auto account = [journal = casty::in_memory_journal()](const std::string& id) {
      return observed::account(id, journal);
    };
    return host.spawn(
        casty::behaviors::sharded(account,
                                  {.num_shards = 4, .replication = {.replicas = 1, .min_acks = 1}}),
        "accounts");
  };
  (void)spawn(healthy);
  const auto accounts = spawn(node);
  const blocked_worker blocked(node);

  const auto result = std::make_shared<std::promise<void>>();
  const std::future<void> first_reply = result->get_future();
  for (int id = 0; id < 40; ++id) {
    node.ask<observed::Deposit>(accounts[std::to_string(id)].exactly_once(), 1)
        .then([result, &is_stored](const auto& balance) {
          if (balance && !is_stored.exchange(true)) {
            result->set_value();
          }
        });
  }

  CHECK(first_reply.wait_for(std::chrono::seconds(60)) == std::future_status::ready);
}

TEST_CASE(
    "runtime/scheduler/network_worker: asks to a blocked worker are refused until it returns") {
  computing_node t(1);
  casty::detail::worker& worker = *pool_of(*casty::detail::services_of(t.node)).workers.front();
  (void)t.node.ask<Compute>(computers["running"], 0).get();
  std::optional<blocked_worker> blocked(t.node);

  // The handler appears to have begun 3 s earlier, which is more than the default `wait_max`.
  std::atomic_ref(worker.stats.busy_since) -= casty::duration::seconds(3).count();

  for (const char* const id : {"running", "new"}) {
    CHECK_THROWS_WITH((void)t.node.ask<Compute>(computers[id], 0).get(),
                      doctest::Contains("a handler has blocked its worker"));
  }
  blocked.reset();
  blocked.emplace(t.node);  // its handler runs in a later round
  blocked.reset();
  CHECK(t.node.ask<Compute>(computers["running"], 0).wait().has_value());
}

TEST_CASE("runtime/scheduler/network_worker: a callback that blocks a routing thread is logged") {
  for (const unsigned workers : {1U, 8U}) {
    support::awaited_log log;
    computing_node t(workers, log.hook());
    std::promise<void> callback_set;
    std::promise<void> end;
    const auto reply = [is_set = callback_set.get_future().share()](const Compute& /*m*/) {
      is_set.wait();
      return 0U;
    };
    const auto beside_shards = casty::detail::ref_access::make<Compute>(casty::detail::spawn_own(
        casty::detail::services_of(t.node), casty::behaviors::receive<Compute>(reply), {},
        {.home = casty::detail::own_home::of_shard}));

    t.node.ask<Compute>(beside_shards, 0).then([ended = end.get_future()](const auto& /*reply*/) {
      ended.wait();
    });
    callback_set.set_value();

    CHECK_FALSE(log.await("a routing thread is blocked").empty());
    end.set_value();
  }
}

TEST_CASE("runtime/scheduler/network_worker: a blocked worker does not keep writes on hold") {
  namespace sharding = casty::sharding;
  computing_node t(1);
  const std::string path = "/user/" + sharding::part_server_name("computers");
  const auto server = t.node.lookup<sharding::part_traffic>(path, t.node.address()).get();
  const auto is_served = [&](sharding::part_operation operation) {
    return t.node
        .ask<sharding::part_request>(server, static_cast<std::uint8_t>(operation), 0U,
                                     sharding::part_values{1})
        .wait()
        .has_value();
  };
  REQUIRE(is_served(sharding::part_operation::hold));

  const blocked_worker blocked(t.node);

  CHECK(is_served(sharding::part_operation::release));
}

TEST_CASE("runtime/scheduler/network_worker: own actors pass a crowd, and do not starve it") {
  using network_worker_test::Again;
  constexpr int crowd = 200;
  constexpr int laps = 3;
  std::atomic<int> crowd_turns = 0;
  std::atomic<int> own_turns = 0;
  computing_node computing(1);
  const auto counting_in = [](std::atomic<int>& turns) {
    return casty::behaviors::receive<Again>([&turns](casty::actor_context<Again>& ctx, Again) {
      for (std::atomic<int> step = 0; step < 100'000; ++step) {
      }
      ++turns;
      turns.notify_all();
      ctx.self().tell(Again{});
      return casty::behaviors::same;
    });
  };
  for (int each = 0; each < crowd; ++each) {
    computing.node.spawn(counting_in(crowd_turns)).tell(Again{});
  }
  casty::detail::ref_access::make<Again>(
      casty::detail::spawn_own(casty::detail::services_of(computing.node), counting_in(own_turns)))
      .tell(Again{});
  const int end = crowd_turns + (crowd * laps);
  for (int seen = 0; seen < end; seen = crowd_turns) {
    crowd_turns.wait(seen);
  }

  CHECK(own_turns > 10 * laps);  // in its order, it would have one turn in each lap
}

}  // namespace
