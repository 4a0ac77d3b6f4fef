// The workers on which the entities of a real node run.
#include "runtime/scheduler/network_worker.hpp"

#include <atomic>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "runtime/system/own_actors.hpp"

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
  explicit computing_node(unsigned workers)
      : node({.workers = workers, .log = casty::log_level::error, .storage = "memory"}) {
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

TEST_CASE(
    "runtime/scheduler/network_worker: entities leave the first of two workers if it is busy") {
  computing_node t(2);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);

  int elsewhere = 0;
  while (elsewhere < 10 && std::chrono::steady_clock::now() < deadline) {
    elsewhere = t.ask_all(50'000)[1];
  }

  CHECK(elsewhere >= 10);
}

TEST_CASE(
    "runtime/scheduler/network_worker: shards start on the first worker, unless there are 4") {
  for (const unsigned workers : {2U, 3U, 4U, 8U}) {
    computing_node t(workers);
    casty::detail::worker_pool& pool = casty::detail::pool_of(*casty::detail::services_of(t.node));

    std::map<unsigned, int> homes;
    for (int shard = 0; shard < 12; ++shard) {
      ++homes[casty::detail::home_for_shard(pool).number];
    }

    CHECK(homes[0] == (workers < 4 ? 12 : 0));
    CHECK((homes[1] != 0) == (workers == 4));
    CHECK(casty::detail::home_beside_network(pool).number == (workers < 8 ? 0 : 1));
    CHECK(casty::detail::runs_replicators(*pool.workers[1]) == (workers == 8));
  }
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
