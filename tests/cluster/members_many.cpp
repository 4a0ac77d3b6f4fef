// One hundred nodes in one process, over real sockets and simulated.
#include "casty/cluster/members.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <future>
#include <memory>
#include <semaphore>
#include <vector>

#include <sys/resource.h>

#include <doctest/doctest.h>

#include "simulation/run_state.hpp"
#include "support/loopback_members.hpp"
#include "support/simulated_members.hpp"

namespace {

// Each node has some 15 connections, and each has a socket at both ends. On a busy machine,
// members may miss their leader for a while. Then they contact all others, with 20,000 sockets.
void allow_many_sockets() {
  constexpr rlim_t wanted = 10'000;
  rlimit limit = {};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  REQUIRE(limit.rlim_max >= wanted);
  limit.rlim_cur = limit.rlim_max;
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
}

using node_list = std::vector<std::unique_ptr<casty::clustered_actor_system>>;

// All nodes have the same members: themselves, up and reachable.
bool is_whole(const node_list& nodes) {
  const std::vector<casty::cluster_member> members = nodes.front()->members();
  const auto is_up = [](const casty::cluster_member& each) {
    return each.status == casty::member_status::up && each.is_reachable;
  };
  return members.size() == nodes.size() && std::ranges::all_of(members, is_up) &&
         std::ranges::all_of(nodes, [&](const auto& node) { return node->members() == members; });
}

// The joins can overload the machine. Then members miss heartbeats, and are unreachable for a
// while.
bool becomes_whole(const node_list& nodes) {
  const auto changes = std::make_shared<std::counting_semaphore<>>(0);
  for (const auto& node : nodes) {
    node->event_stream().subscribe([changes](const casty::member_up&) { changes->release(); });
    node->event_stream().subscribe(
        [changes](const casty::reachable_member&) { changes->release(); });
  }
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!is_whole(nodes)) {
    if (!changes->try_acquire_until(deadline)) {
      return is_whole(nodes);
    }
  }
  return true;
}

TEST_CASE("cluster/members: 100 nodes in one process form one cluster, and leave it") {
  allow_many_sockets();

  const auto nodes = support::form(support::free_addresses(100), 3);

  CHECK(becomes_whole(nodes));

  std::vector<std::future<bool>> terminating;
  for (const auto& node : nodes) {
    terminating.push_back(std::async(std::launch::async, [&node] { return node->terminate(); }));
  }
  for (std::future<bool>& each : terminating) {
    CHECK(each.get());
  }
}

TEST_CASE("cluster/members: 100 nodes form one cluster without a connection for each pair") {
  namespace simulation = casty::simulation;
  const auto scenario = [](simulation::cluster& c, int&) {
    for (int second = 0; second < 60 && !support::is_whole(c); ++second) {
      c.run_for(casty::duration::seconds(1));
    }

    REQUIRE(support::is_whole(c));
    CHECK(c[0].inside().run.network.connections() < 1'500);  // there are 4,950 pairs
  };
  (void)simulation::run<int>(
      support::three_founders(1, 100), [](simulation::node&, int&) {}, scenario);
}

}  // namespace
