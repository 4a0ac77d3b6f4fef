// One hundred nodes in one process, over real sockets.
#include "casty/cluster/members.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <future>
#include <iterator>
#include <memory>
#include <semaphore>
#include <vector>

#include <sys/resource.h>

#include <doctest/doctest.h>

#include "support/loopback_members.hpp"

namespace {

// Each node has some 15 connections, and each has a socket at both ends.
void allow_many_sockets() {
  constexpr rlim_t wanted = 10'000;
  rlimit limit = {};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  REQUIRE(limit.rlim_max >= wanted);
  limit.rlim_cur = std::max(limit.rlim_cur, wanted);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
}

std::ptrdiff_t open_files() {
  return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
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

// Returns the number of files that are open after all nodes have joined.
std::ptrdiff_t form_and_leave(std::size_t count) {
  const auto begin = std::chrono::steady_clock::now();

  auto nodes = support::form(support::free_addresses(count), 3);

  const std::chrono::duration<double> joined = std::chrono::steady_clock::now() - begin;
  const std::ptrdiff_t files = open_files();
  MESSAGE(count << " nodes are members after " << joined.count() << " s, with " << files
                << " open files");
  CHECK(becomes_whole(nodes));

  std::vector<std::future<bool>> terminating;
  for (const auto& node : nodes) {
    terminating.push_back(std::async(std::launch::async, [&node] { return node->terminate(); }));
  }
  for (std::future<bool>& each : terminating) {
    CHECK(each.get());
  }
  return files;
}

// On a busy machine, members may miss their leader for a while. Then they contact all others, which
// takes 20,000 files. So this may need several attempts.
TEST_CASE("cluster/members: 100 nodes in one process form one cluster, and leave it") {
  allow_many_sockets();
  std::ptrdiff_t files = PTRDIFF_MAX;
  for (int each = 0; each < 5 && files >= 8'000; ++each) {
    files = form_and_leave(100);
  }
  CHECK(files < 8'000);
}

}  // namespace
