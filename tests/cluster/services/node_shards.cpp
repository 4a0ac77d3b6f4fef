#include "cluster/services/node_shards.hpp"

#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "simulation/transport.hpp"
#include "support/recording_service_host.hpp"

namespace {

using namespace casty::cluster;
using casty::detail::shard_owner;

struct recording_observer final : casty::detail::shard_observer {
  [[nodiscard]] const void* protocol() const noexcept override { return nullptr; }
  void self_changed(std::uint64_t /*self*/) override {}
  void lease_changed(bool /*is_valid*/) override {}
  void owner_changed(std::uint32_t /*shard*/, const shard_owner& /*owner*/) override {}
  void members_changed(const casty::detail::member_list& /*members*/) override {}
  void member_removed(std::uint64_t /*member*/) override {}
  void move_requested(std::uint32_t shard, std::uint64_t /*epoch*/, std::uint64_t /*to*/) override {
    moved.push_back(shard);
  }
  void release_refused(std::uint32_t /*shard*/, std::uint64_t /*epoch*/) override {}

  std::vector<std::uint32_t> moved;
};

struct node_with_shards {
  node_with_shards() {
    shards.open({.name = "account", .num_shards = 1000}, observer);
    pass(1);
  }
  void pass(int milliseconds) { world.run_for(casty::duration::milliseconds(milliseconds)); }
  void request_move(std::uint32_t shard) {
    shards.received(move_request{.moves = {{"account", {.shard = shard, .epoch = 1, .owner = 2}}}});
  }

  casty::simulation::world world{1};
  casty::simulation::fabric fabric{world};
  casty::simulation::simulated_transport network{fabric, "a:1"};
  casty::testkit::test_system system{1};
  support::recording_service_host host;
  node_copies copies{system.log(), network, host, "zone"};
  node_journals journals{network, host};
  node_shards shards{system.log(), network, {}, host, copies, journals};
  std::shared_ptr<recording_observer> observer = std::make_shared<recording_observer>();
};

TEST_CASE("cluster/node_shards: a request to move a shard that does not exist is ignored") {
  node_with_shards node;

  for (const std::uint32_t shard : {3U, 1000U, UINT32_MAX}) {
    node.request_move(shard);
  }
  node.pass(1000);

  CHECK(node.observer->moved == std::vector<std::uint32_t>{3});
}

TEST_CASE("cluster/node_shards: further shards close when the first two are released") {
  node_with_shards node;
  for (std::uint32_t shard = 0; shard < 20; ++shard) {
    node.request_move(shard);
  }
  node.pass(10);

  node.shards.release("account", 0, 1, 2);
  node.pass(10);
  CHECK(node.observer->moved == std::vector<std::uint32_t>{0, 1});

  node.shards.release("account", 1, 1, 2);
  node.pass(10);
  CHECK(node.observer->moved == std::vector<std::uint32_t>{0, 1, 2, 3});
}

TEST_CASE("cluster/node_shards: all shards begin to close within 1 s, even if none is released") {
  node_with_shards node;

  for (int repetition = 0; repetition < 4; ++repetition) {
    for (std::uint32_t shard = 0; shard < 1000; ++shard) {
      node.request_move(shard);
    }
    node.pass(250);
  }

  CHECK(std::set(node.observer->moved.begin(), node.observer->moved.end()).size() == 1000);
}

}  // namespace
