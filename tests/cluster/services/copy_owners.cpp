#include "cluster/services/copy_owners.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/services/shard_allocator.hpp"
#include "cluster/state/copy_placement.hpp"
#include "support/copied_state.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;
using Ids = std::vector<store_id>;
using Counts = std::map<member_id, std::size_t>;

// Acts as the leader and as all primaries.
struct PlacedCopies : support::copied_state {
  PlacedCopies(std::uint64_t members, std::uint32_t shards, std::uint32_t replicas)
      : copied_state(members, shards) {
    rules.replicas = replicas;
    open_all();
  }

  [[nodiscard]] Ids wanted(std::uint32_t shard) const {
    Ids ranked = rank_stores(eligible_stores(state(), copies()), "accounts", shard);
    ranked.resize(std::min<std::size_t>(ranked.size(), rules.replicas + 1));
    return ranked;
  }
  void assign_free(bool have_leases_ended = true) {
    shard_totals totals;
    const auto changes = assign_replicated(
        state(), "accounts", [&](member_id) { return have_leases_ended; }, totals);
    for (const owner_change& each : changes) {
      REQUIRE(assign(each.shard, each.owner) == change_result::applied);
    }
  }
  void copy_to_wanted() {
    for (std::uint32_t shard = 0; shard < num_shards(); ++shard) {
      if (const store_row* const own = store_of(copies(), owner(shard).owner)) {
        Ids ids = wanted(shard);
        ids.push_back(own->id);
        set(shard, ids);
      }
    }
  }
  // Returns the number of moves. With `random`, each round carries out only some of its moves.
  std::size_t settle(std::mt19937_64* random = nullptr) {
    std::size_t moves = 0;
    assign_free();
    copy_to_wanted();
    for (auto planned = plan(); !planned.empty(); planned = plan()) {
      for (const shard_move& each : planned) {
        if (random == nullptr || (*random)() % 2 == 0) {
          REQUIRE(release(each.wanted.shard, each.wanted.owner) == change_result::applied);
          ++moves;
        }
      }
      REQUIRE(moves <= 4 * num_shards());
      copy_to_wanted();
    }
    return moves;
  }
  [[nodiscard]] std::vector<shard_move> plan() const {
    std::vector<shard_move> moves;
    for (const auto& each : plan_moves(state(), nullptr)) {
      moves.insert(moves.end(), each.second.begin(), each.second.end());
    }
    return moves;
  }
  [[nodiscard]] Counts owned() const {
    Counts counts;
    for (std::uint32_t shard = 0; shard < num_shards(); ++shard) {
      ++counts[owner(shard).owner];
    }
    return counts;
  }
  [[nodiscard]] bool may_leave(member_id member) const {
    return shard_allocator(nullptr).may_leave(state(), member);
  }
};

// No chain of moves leads from a member to one with at least two shards fewer.
bool is_as_even_as_possible(const PlacedCopies& cluster) {
  Counts owned = cluster.owned();
  for (const auto& [first, count] : cluster.owned()) {
    std::set<member_id> reached{first};
    for (std::size_t known = 0; known != reached.size();) {
      known = reached.size();
      for (std::uint32_t shard = 0; shard < cluster.num_shards(); ++shard) {
        for (const store_id id : cluster.row(shard).in_sync) {
          if (reached.contains(cluster.owner(shard).owner)) {
            reached.insert(find_store(cluster.copies(), id)->member);
          }
        }
      }
    }
    for (const member_id each : reached) {
      if (owned[each] + 2 <= count) {
        return false;
      }
    }
  }
  return true;
}

TEST_CASE("cluster/services/copy_owners: with copies on all members, the numbers are even") {
  PlacedCopies cluster(3, 99, 2);

  CHECK(cluster.settle() == 0);

  CHECK(cluster.owned() == Counts{{1, 33}, {2, 33}, {3, 33}});
}

TEST_CASE("cluster/services/copy_owners: a shard waits for the lease, and for an in-sync store") {
  PlacedCopies cluster(3, 2, 1);
  cluster.assign(0, 1);
  cluster.set(0, {101, 103});
  cluster.assign(1, 1);
  cluster.set(1, {101});
  cluster.remove(1);
  cluster.assign_free(false);
  CHECK(cluster.owned() == Counts{{0, 2}});

  cluster.assign_free();

  CHECK(cluster.owner(0).owner == 3);
  CHECK(cluster.owner(1).owner == 0);
}

TEST_CASE("cluster/services/copy_owners: a shard with an empty set moves only if it must") {
  PlacedCopies cluster(3, 12, 2);
  for (std::uint32_t shard = 0; shard < 12; ++shard) {
    cluster.assign(shard, 1);
  }
  CHECK(cluster.plan().empty());

  SUBCASE("the owner leaves") { cluster.apply(1, leave{}); }
  SUBCASE("the owner closes its store") { cluster.apply(1, close_store{"accounts"}); }

  CHECK(cluster.plan().size() == 12);
}

TEST_CASE(
    "cluster/services/copy_owners: an owner without a store hands off without a calm period") {
  PlacedCopies cluster(3, 30, 2);
  cluster.settle();
  cluster.open(cluster.join("node4:1"), 104);
  cluster.copy_to_wanted();
  shard_allocator allocator(nullptr);
  REQUIRE(!cluster.plan().empty());
  CHECK(allocator.take_messages(duration::seconds(10), cluster.state()).empty());

  cluster.apply(2, close_store{"accounts"});

  const auto messages = allocator.take_messages(duration::seconds(10), cluster.state());
  REQUIRE(messages.size() == 1);
  CHECK(messages[0].receiver == 2);
  CHECK(std::get<move_request>(messages[0].content).moves.size() == 10);
  CHECK(reason_of_moves(cluster.state(), nullptr, "accounts", 2) == "no store");
}

TEST_CASE(
    "cluster/services/copy_owners: a draining owner hands off when a wanted store is in sync") {
  PlacedCopies cluster(2, 1, 1);
  cluster.assign(0, 1);
  cluster.set(0, {101});
  cluster.apply(1, drain_store{"accounts", 101});
  CHECK(cluster.plan().empty());

  CHECK(cluster.settle() == 1);

  CHECK(cluster.row(0).in_sync == Ids{102});
  CHECK(reason_of_moves(cluster.state(), nullptr, "accounts", 1) == "draining");
}

TEST_CASE(
    "cluster/services/copy_owners: a rolling update prefers the new version, if it is in sync") {
  PlacedCopies cluster(3, 30, 2);
  cluster.settle();
  cluster.remove(3);
  cluster.settle();
  const member_id updated = cluster.join("node3:1", "2");
  cluster.open(updated, 103);
  cluster.apply(2, leave{});
  REQUIRE(cluster.plan().size() == 15);
  CHECK(cluster.plan().front().wanted.owner == 1);

  CHECK(cluster.settle() == 15);

  CHECK(cluster.owned() == Counts{{1, 15}, {updated, 15}});
}

TEST_CASE(
    "cluster/services/copy_owners: a leaving member waits for the copies that its sets need") {
  PlacedCopies cluster(3, 1, 1);
  cluster.assign(0, 1);
  cluster.set(0, {101});
  cluster.apply(1, leave{});
  CHECK(!cluster.may_leave(1));  // it has the only copy
  cluster.set(0, {101, 102});
  CHECK(!cluster.may_leave(1));  // it owns the shard
  cluster.release(0, 2);
  CHECK(cluster.may_leave(1));

  cluster.rules.min_acks = 1;
  cluster.open(3, 103);
  CHECK(!cluster.may_leave(1));

  SUBCASE("another store joins the set") { cluster.set(0, {101, 102, 103}); }
  SUBCASE("no other store can join it") { cluster.apply(3, drain_store{"accounts", 103}); }
  CHECK(cluster.may_leave(1));
}

TEST_CASE(
    "cluster/services/copy_owners: a leaving member gets a shard only to pass on its last copy") {
  PlacedCopies cluster(3, 1, 1);
  cluster.assign(0, 1);
  cluster.set(0, {101, 102});
  cluster.apply(2, leave{});
  cluster.apply(3, close_store{"accounts"});
  cluster.remove(1);
  cluster.assign_free();
  CHECK(cluster.owner(0).owner == 0);

  cluster.open(3, 103);
  cluster.assign_free();

  CHECK(cluster.owner(0).owner == 2);
}

TEST_CASE(
    "cluster/services/copy_owners: after any changes, the moves end with even, wanted owners") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    PlacedCopies cluster(3 + random() % 6, static_cast<std::uint32_t>(1 + random() % 60),
                         static_cast<std::uint32_t>(1 + random() % 2));
    cluster.settle(&random);
    for (int step = 0; step < 6; ++step) {
      const std::vector<store_row> eligible = eligible_stores(cluster.state(), cluster.copies());
      const store_row& chosen = eligible[random() % eligible.size()];
      if (eligible.size() < 4 || random() % 2 == 0) {
        cluster.open(cluster.join("new" + std::to_string(step) + ":1"), random(), chosen.zone);
      } else if (random() % 2 == 0) {
        cluster.remove(chosen.member);
      } else {
        cluster.apply(chosen.member, drain_store{"accounts", chosen.id});
      }

      cluster.settle(&random);

      for (std::uint32_t shard = 0; shard < cluster.num_shards(); ++shard) {
        REQUIRE(std::ranges::is_permutation(cluster.row(shard).in_sync, cluster.wanted(shard)));
      }
      REQUIRE(is_as_even_as_possible(cluster));
    }
  }
}

TEST_CASE("cluster/services/copy_owners: no shard moves to a member that still lacks a copy") {
  PlacedCopies cluster(2, 6, 1);
  for (std::uint32_t shard = 0; shard < 6; ++shard) {
    cluster.assign(shard, 1);
    cluster.set(shard, shard == 0 ? Ids{101} : Ids{101, 102});
  }
  CHECK(cluster.plan().empty());

  cluster.set(0, {101, 102});

  CHECK(cluster.plan().size() == 3);
}

TEST_CASE(
    "cluster/services/copy_owners: a small type goes to the members with the fewest in total") {
  PlacedCopies cluster(3, 2, 2);
  shard_totals totals{{1, 4}, {2, 5}, {3, 4}};

  for (const owner_change& each : assign_replicated(cluster.state(), "accounts", {}, totals)) {
    cluster.assign(each.shard, each.owner);
  }
  cluster.copy_to_wanted();
  std::map<member_id, std::vector<shard_move>> moves;
  plan_replicated_moves(cluster.state(), move_scope::all, {{1, 5}, {2, 4}, {3, 6}}, moves);

  CHECK(totals == Counts{{1, 5}, {2, 5}, {3, 5}});
  REQUIRE(moves.size() == 1);
  CHECK(moves.at(3).at(0).wanted.owner == 2);
}

}  // namespace
