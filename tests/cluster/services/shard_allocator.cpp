#include "cluster/services/shard_allocator.hpp"

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;

// A cluster whose members host types, and whose allocator carries out its own decisions.
class hosted_types {
 public:
  explicit hosted_types(std::uint32_t members, const std::string& version = "")
      : state_(first_state{.founders = founders_of(members, version)}), index_(members) {}

  void join(const std::string& address, const std::string& version) {
    CHECK(apply(leader(), admit{{.address = address, .incarnation = 1, .version = version}}) ==
          change_result::applied);
    CHECK(apply(state_.find_address(address)->id, set_up{}) == change_result::applied);
  }
  void place(const std::string& type, casty::shard_strategy strategy) {
    strategies_[type] = std::move(strategy);
  }

  void host(member_id member, const std::string& type, std::uint32_t num_shards = 100) {
    CHECK(apply(member, use_shards{type, {num_shards, "Entity"}, true}) == change_result::applied);
  }
  change_result apply(member_id proposer, change changed) {
    const std::uint64_t request = ++requests_[proposer];
    return state_.apply(++index_, {proposer, request, {std::move(changed)}}).result;
  }
  // Assigns all free shards.
  void assign(bool have_leases_ended = true) {
    now_ = now_ + duration::seconds(1);
    for (change& each :
         allocator_.decide(now_, state_, [&](member_id) { return have_leases_ended; })) {
      CHECK(apply(leader(), std::move(each)) == change_result::applied);
    }
  }
  // Carries out the planned moves, until there are none. Returns their number.
  std::size_t balance() {
    std::size_t moves = 0;
    for (auto planned = plan_moves(state_, &strategies_); !planned.empty();
         planned = plan_moves(state_, &strategies_)) {
      for (const auto& [owner, requested] : planned) {
        const bool is_leaving = state_.find(owner)->status == member_status::leaving;
        CHECK(requested.size() <= (is_leaving ? 1000 : 16));
        for (const shard_move& each : requested) {
          (void)apply(owner, release_shards{each.type, {each.wanted}});
          ++moves;
        }
      }
      REQUIRE(moves < 10'000);
    }
    return moves;
  }

  [[nodiscard]] std::map<member_id, std::size_t> owned(const std::string& type) const {
    std::map<member_id, std::size_t> count;
    for (const shard_row& row : state_.get().shards.at(type).rows) {
      ++count[row.owner];
    }
    return count;
  }
  [[nodiscard]] member_id leader() const { return state_.member_ids().front(); }
  [[nodiscard]] const cluster_state& state() const { return state_; }

 private:
  static std::vector<node_description> founders_of(std::uint32_t count,
                                                   const std::string& version) {
    std::vector<node_description> founders;
    for (std::uint32_t each = 0; each < count; ++each) {
      founders.push_back(
          {.address = "node" + std::to_string(each) + ":1", .incarnation = 1, .version = version});
    }
    return founders;
  }

  cluster_state state_;
  std::uint64_t index_;
  std::map<member_id, std::uint64_t> requests_;
  shard_strategies strategies_;
  shard_allocator allocator_{&strategies_};
  duration now_ = {};
};

using counts = std::map<member_id, std::size_t>;

TEST_CASE("cluster/shard_allocator: members get the same number of shards") {
  hosted_types cluster(3);
  for (const member_id id : {1, 2, 3}) {
    cluster.host(id, "accounts");
  }
  cluster.assign();

  CHECK(cluster.owned("accounts") == counts{{1, 34}, {2, 33}, {3, 33}});
  CHECK(cluster.balance() == 0);
}

TEST_CASE("cluster/shard_allocator: a new host receives only the difference") {
  hosted_types cluster(4);
  for (const member_id id : {1, 2, 3}) {
    cluster.host(id, "accounts");
  }
  cluster.assign();  // waits for member 4
  CHECK(cluster.owned("accounts") == counts{{0, 100}});
  cluster.assign();
  cluster.host(4, "accounts");

  CHECK(cluster.balance() == 25);
  CHECK(cluster.owned("accounts") == counts{{1, 25}, {2, 25}, {3, 25}, {4, 25}});
}

TEST_CASE("cluster/shard_allocator: a leaving member hands off all shards") {
  hosted_types cluster(3);
  for (const member_id id : {1, 2, 3}) {
    cluster.host(id, "accounts");
  }
  cluster.assign();
  CHECK(cluster.apply(2, leave{}) == change_result::applied);
  CHECK(can_hand_off_shards(cluster.state(), 2));

  CHECK(cluster.balance() == 33);
  CHECK(cluster.owned("accounts") == counts{{1, 50}, {3, 50}});
  CHECK(!can_hand_off_shards(cluster.state(), 2));
}

TEST_CASE("cluster/shard_allocator: a rolling update moves each shard once") {
  hosted_types cluster(3, "1.0");
  for (const member_id id : {1, 2, 3}) {
    cluster.host(id, "accounts", 99);
  }
  cluster.assign();

  std::size_t moves = 0;
  for (member_id old = 1; old <= 3; ++old) {
    const std::string address = "new" + std::to_string(old) + ":1";
    cluster.join(address, "1.1");
    cluster.host(cluster.state().find_address(address)->id, "accounts", 99);
    CHECK(cluster.balance() == 0);
    CHECK(cluster.apply(old, leave{}) == change_result::applied);
    const std::size_t moved = cluster.balance();
    CHECK(!cluster.owned("accounts").contains(old));
    CHECK(cluster.apply(cluster.state().member_ids().back(), remove_members{{old}}) ==
          change_result::applied);
    moves += moved;
  }
  CHECK(moves == 99);
  moves = cluster.balance();
  CHECK(moves <= 66);
  for (const auto& [member, owned] : cluster.owned("accounts")) {
    CHECK(owned == 33);
  }
}

TEST_CASE("cluster/shard_allocator: a strategy chooses the owners, and may leave it to casty") {
  hosted_types cluster(3);
  // The first ten shards belong to the oldest member, and the others to nobody in particular.
  cluster.place("accounts", [](const std::vector<casty::cluster_member>& members,
                               const std::vector<std::uint64_t>& owners) {
    std::vector<std::uint64_t> wanted(owners.size());
    std::fill_n(wanted.begin(), 10, members.front().id);
    return wanted;
  });
  for (const member_id id : {1, 2, 3}) {
    cluster.host(id, "accounts", 30);
  }
  cluster.assign();
  const std::vector<shard_row>& rows = cluster.state().get().shards.at("accounts").rows;
  CHECK(std::all_of(rows.begin(), rows.begin() + 10,
                    [](const shard_row& row) { return row.owner == 1; }));
  CHECK(cluster.owned("accounts") == counts{{1, 10}, {2, 10}, {3, 10}});

  CHECK(cluster.apply(1, leave{}) == change_result::applied);
  CHECK(cluster.balance() == 10);
  CHECK(cluster.owned("accounts").at(2) == 20);
}

TEST_CASE("cluster/shard_allocator: the last host has nobody to hand off to") {
  hosted_types cluster(2);
  cluster.host(1, "accounts");
  cluster.assign();
  CHECK(cluster.apply(1, leave{}) == change_result::applied);

  CHECK(!can_hand_off_shards(cluster.state(), 1));
  CHECK(cluster.balance() == 0);
}

TEST_CASE("cluster/shard_allocator: shards wait until the lease of their former owner has ended") {
  hosted_types cluster(2);
  cluster.host(1, "accounts");
  cluster.host(2, "accounts");
  cluster.assign();
  CHECK(cluster.apply(1, remove_members{{2}}) == change_result::applied);

  cluster.assign(false);
  CHECK(cluster.owned("accounts") == counts{{0, 50}, {1, 50}});
  cluster.assign();
  CHECK(cluster.owned("accounts") == counts{{1, 100}});
}

TEST_CASE("cluster/shard_allocator: after any changes, each type and the total are even") {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const auto below = [&](unsigned bound) {
      return std::uniform_int_distribution<unsigned>(0, bound - 1)(random);
    };
    const unsigned members = 2 + below(6);
    const unsigned types = 1 + below(5);
    hosted_types cluster(members);
    std::vector<std::uint32_t> sizes;
    for (unsigned type = 0; type < types; ++type) {
      sizes.push_back(1 + below(60));
    }
    for (member_id id = 1; id <= members; ++id) {
      for (unsigned type = 0; type < types; ++type) {
        cluster.host(id, "type" + std::to_string(type), sizes[type]);
      }
      if (below(2) == 0) {
        cluster.assign();
      }
    }
    cluster.assign();
    if (below(2) == 0) {
      const member_id gone = 1 + below(members);
      (void)cluster.apply(cluster.leader(), remove_members{{gone}});
      cluster.assign();
    }
    cluster.balance();

    counts total;
    for (unsigned type = 0; type < types; ++type) {
      counts owned = cluster.owned("type" + std::to_string(type));
      for (const member_id id : cluster.state().member_ids()) {
        total[id] += owned[id];
      }
      const auto [least, most] =
          std::ranges::minmax_element(owned, {}, [](const auto& each) { return each.second; });
      CHECK(!owned.contains(0));
      CHECK(most->second - least->second <= 1);
    }
    const auto [least, most] =
        std::ranges::minmax_element(total, {}, [](const auto& each) { return each.second; });
    CHECK(most->second - least->second <= 1);
  }
}

}  // namespace
