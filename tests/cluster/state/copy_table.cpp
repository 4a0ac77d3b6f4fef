#include "cluster/state/copy_table.hpp"

#include <algorithm>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/copied_state.hpp"

namespace {

using namespace casty::cluster;
using support::copied_state;
using Ids = std::vector<store_id>;

constexpr change_result applied = change_result::applied;
constexpr change_result unchanged = change_result::unchanged;

// Member 1 owns shard 0, whose set has the stores of the members 1 and 2.
copied_state with_one_set(bool is_durable = true) {
  copied_state cluster(3);
  cluster.is_durable = is_durable;
  cluster.open_all();
  REQUIRE(cluster.assign(0, 1) == applied);
  REQUIRE(cluster.set(0, {102, 101}) == applied);
  return cluster;
}

TEST_CASE("cluster/state/copy_table: an open store makes a host, and stricter rules apply") {
  copied_state cluster(2);
  CHECK(cluster.open(2, 50, "east") == applied);
  cluster.rules = {.replicas = 2, .min_acks = 1};
  CHECK(cluster.open(1, 60, "west") == applied);

  CHECK(cluster.state().get().shards.at("accounts").hosts == std::vector<member_id>{1, 2});
  CHECK(cluster.copies().rules == cluster.rules);
  CHECK(cluster.copies().stores ==
        std::vector<store_row>{{50, 2, "node2:1", "east", true, false, false, {.replicas = 1}},
                               {60, 1, "node1:1", "west", true, false, false, cluster.rules}});
}

TEST_CASE("cluster/state/copy_table: a store is refused with its reason") {
  copied_state cluster(2);
  cluster.open(1, 50);
  const copy_table before = cluster.state().get().copies;
  const auto refuses = [&](const open_store& opened, store_refusal reason) {
    const cluster_state::content& state = cluster.state().get();
    return refusal_of(state.copies, state.shards, 2, opened) == reason &&
           cluster.apply(2, opened) == unchanged;
  };

  CHECK(refuses({"accounts", 50, "", true}, store_refusal::in_use));
  CHECK(refuses({"accounts", 60, "", false}, store_refusal::durability_differs));
  CHECK(refuses({"orders", 60, "", true}, store_refusal::not_a_user));
  CHECK(refuses({"accounts", 0, "", true}, store_refusal::invalid));
  CHECK(refuses({"accounts", 60, std::string(257, 'z'), true}, store_refusal::invalid));
  CHECK(cluster.state().get().copies == before);
}

TEST_CASE("cluster/state/copy_table: a store is refused while others host the type without one") {
  copied_state cluster(2);
  REQUIRE(cluster.apply(1, host_first{"accounts"}) == applied);

  CHECK(cluster.open(2, 50) == unchanged);
  cluster.remove(1);
  CHECK(cluster.open(2, 50) == applied);
}

TEST_CASE(
    "cluster/state/copy_table: a closed store stays while a set has it, and keeps its shards") {
  copied_state cluster = with_one_set();

  CHECK(cluster.apply(1, close_store{"accounts"}) == applied);
  CHECK(cluster.apply(3, close_store{"accounts"}) == applied);
  CHECK(cluster.apply(3, close_store{"accounts"}) == unchanged);

  CHECK(cluster.owner(0).owner == 1);
  CHECK(find_store(cluster.copies(), 101)->member == 0);
  CHECK(find_store(cluster.copies(), 103) == nullptr);
  REQUIRE(cluster.release(0, 2) == applied);
  CHECK(cluster.set(0, {102}) == applied);
  CHECK(find_store(cluster.copies(), 101) == nullptr);
}

TEST_CASE("cluster/state/copy_table: the removal of members changes no set") {
  copied_state cluster = with_one_set();
  const copy_row before = cluster.row(0);

  cluster.remove(1);
  CHECK(shards_without_store(cluster.copies()).empty());
  cluster.remove(2);

  CHECK(cluster.row(0) == before);
  CHECK(shards_without_store(cluster.copies()) == std::vector<std::uint32_t>{0});
  const member_id returned = cluster.join("elsewhere:1");
  cluster.open(returned, 102);
  CHECK(cluster.assign(0, returned) == applied);
}

TEST_CASE("cluster/state/copy_table: an outdated or invalid change of a set is skipped") {
  copied_state cluster = with_one_set();
  const copy_row before = cluster.row(0);
  in_sync_change wanted = cluster.change_to(0, {101, 103});
  member_id proposer = 1;

  SUBCASE("an older version") { --wanted.version; }
  SUBCASE("an older epoch") { cluster.release(0, 1); }
  SUBCASE("another member") { proposer = 2; }
  SUBCASE("no store") { wanted.stores.clear(); }
  SUBCASE("without the own store") { wanted.stores = {{102, 2}}; }
  SUBCASE("an unknown store") { wanted.stores.push_back({999, 2}); }
  SUBCASE("an unknown shard") { wanted.shard = 4; }
  SUBCASE("an added store has restarted") { cluster.open(cluster.join("node3:1"), 103); }
  SUBCASE("the owner has closed its store") { cluster.apply(1, close_store{"accounts"}); }
  SUBCASE("the owner has another store") {
    cluster.open(1, 200);
    wanted.stores = {{200, 1}};
  }

  CHECK(cluster.apply(proposer, set_in_sync{"accounts", {wanted}}) == unchanged);
  CHECK(cluster.row(0) == before);
}

TEST_CASE(
    "cluster/state/copy_table: a set keeps an absent store, and a skipped shard stops no other") {
  copied_state cluster = with_one_set();
  cluster.remove(2);

  CHECK(cluster.apply(1, set_in_sync{"accounts",
                                     {cluster.change_to(1, {101}),
                                      cluster.change_to(0, {103, 101, 102, 103})}}) == applied);

  CHECK(cluster.row(0) == copy_row{.in_sync = {101, 102, 103}, .version = cluster.index()});
  CHECK(cluster.row(1) == copy_row{});
}

TEST_CASE("cluster/state/copy_table: a new owner needs a present store in the set") {
  copied_state cluster = with_one_set();
  CHECK(cluster.release(0, 3) == unchanged);
  cluster.apply(2, close_store{"accounts"});
  CHECK(cluster.release(0, 2) == unchanged);
  CHECK(cluster.assign(1, 2) == unchanged);  // also with an empty set
  CHECK(cluster.assign(1, 3) == applied);

  cluster.apply(1, close_store{"accounts"});
  CHECK(cluster.release(0, 1) == applied);  // only a new epoch

  cluster.remove(1);
  CHECK(cluster.assign(0, 3) == unchanged);
  cluster.open(2, 102);
  CHECK(cluster.assign(0, 2) == applied);
}

TEST_CASE("cluster/state/copy_table: a shard is lost when new stores replace all of it in memory") {
  for (const bool is_durable : {false, true}) {
    CAPTURE(is_durable);
    copied_state cluster = with_one_set(is_durable);
    cluster.remove(2);
    cluster.open(cluster.join("node1:1"), 201);
    CHECK(cluster.row(0).in_sync == Ids{101, 102});  // 102 may be behind a partition

    cluster.open(cluster.join("node2:1"), 202);

    CHECK(cluster.row(0).in_sync == (is_durable ? Ids{101, 102} : Ids{}));
    CHECK(cluster.row(0).lost_at == (is_durable ? 0 : cluster.index()));
    CHECK(cluster.row(1).lost_at == 0);
  }
}

TEST_CASE("cluster/state/copy_table: a store in memory that returns is not lost") {
  copied_state cluster = with_one_set(false);
  cluster.open(cluster.join("node1:1"), 101);
  cluster.remove(cluster.state().find_address("node1:1")->id);

  cluster.open(cluster.join("node2:1"), 202);

  CHECK(cluster.row(0).in_sync == Ids{101, 102});
}

TEST_CASE("cluster/state/copy_table: a recovery empties the set that the operator has seen") {
  copied_state cluster = with_one_set();
  const std::uint64_t version = cluster.row(0).version;
  CHECK(cluster.apply(3, recover_shards{"accounts", {{0, version - 1}, {9, 0}}}) == unchanged);

  CHECK(cluster.apply(3, recover_shards{"accounts", {{0, version}}}) == applied);

  CHECK(cluster.row(0) == copy_row{.version = cluster.index(), .lost_at = cluster.index()});
  CHECK(cluster.owner(0) == shard_row{.epoch = 1000 + cluster.index(), .owner = 1});
}

TEST_CASE("cluster/state/copy_table: a type keeps its shards until a recovery leaves no store") {
  copied_state cluster = with_one_set();
  cluster.assign(1, 1);
  cluster.set(1, {101});
  cluster.apply(3, admit{{.address = "later:1", .incarnation = 1}});
  const member_id later = cluster.index();
  cluster.apply(later, remove_members{{1, 2, 3}});
  const use_shards redefined{"accounts", {8, "Account"}, true};

  cluster.apply(later, recover_shards{"accounts", {{0, cluster.row(0).version}}});
  CHECK(cluster.apply(later, redefined) == change_result::type_differs);
  cluster.apply(later, recover_shards{"accounts", {{1, cluster.row(1).version}}});

  CHECK(cluster.state().get().copies.empty());
  CHECK(cluster.apply(later, redefined) == applied);
}

TEST_CASE(
    "cluster/state/copy_table: a store drains until it is dropped, or the drain is cancelled") {
  copied_state cluster = with_one_set();
  for (const store_id each : Ids{102, 103}) {
    CHECK(cluster.apply(1, drain_store{"accounts", each}) == applied);
    cluster.open(cluster.join("node" + std::to_string(each - 100) + ":1"), each);
  }
  CHECK(find_store(cluster.copies(), 102)->is_draining);
  CHECK(!find_store(cluster.copies(), 103)->is_draining);

  CHECK(cluster.apply(1, drain_store{"accounts", 102, false}) == applied);

  CHECK(!find_store(cluster.copies(), 102)->is_draining);
}

TEST_CASE("cluster/state/copy_table: a table that does not fit its shards is not consistent") {
  cluster_state::content state = with_one_set().state().get();
  replicated_type& type = state.copies.at("accounts");
  REQUIRE(is_consistent(state.copies, state.shards));

  SUBCASE("no such type") { state.shards.clear(); }
  SUBCASE("too few rows") { type.rows.pop_back(); }
  SUBCASE("an unknown store") { type.rows[0].in_sync.push_back(999); }
  SUBCASE("a set out of order") { type.rows[0].in_sync = {102, 101}; }
  SUBCASE("stores out of order") { type.stores[2].id = 1; }
  SUBCASE("two stores of a member") { type.stores[2].member = 1; }
  SUBCASE("a member that is not a host") { type.stores[2].member = 9; }

  CHECK(!is_consistent(state.copies, state.shards));
}

void apply_random_change(copied_state& cluster, std::mt19937_64& random) {
  const std::vector<member_id> members = cluster.state().member_ids();
  const member_id member = members[random() % members.size()];
  const auto shard = static_cast<std::uint32_t>(random() % cluster.num_shards());
  const auto some_store = [&] { return 101 + random() % 6; };
  switch (random() % 10) {
    case 0:
      cluster.join("node" + std::to_string(1 + random() % 5) + ":1");
      break;
    case 1:
      cluster.apply(member, close_store{"accounts"});
      break;
    case 2:
    case 3:
      cluster.open(member, some_store());
      break;
    case 4:
      cluster.assign(shard, member);
      break;
    case 5:
      cluster.release(shard, member);
      break;
    default:
      cluster.set(shard, {some_store(), some_store(), some_store()});
  }
}

TEST_CASE("cluster/state/copy_table: after any changes, a set continues its last one, or is lost") {
  std::size_t changed_sets = 0;
  std::size_t losses = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    copied_state cluster = with_one_set(seed % 2 == 0);
    for (int step = 0; step < 300; ++step) {
      const std::vector<copy_row> before = cluster.copies().rows;
      apply_random_change(cluster, random);

      for (std::uint32_t shard = 0; shard < before.size(); ++shard) {
        const Ids& former = before[shard].in_sync;
        const copy_row& row = cluster.row(shard);
        if (row.lost_at != before[shard].lost_at) {
          REQUIRE(!cluster.is_durable);
          ++losses;
        } else if (!former.empty() && row.in_sync != former) {
          REQUIRE(std::ranges::find_first_of(row.in_sync, former) != row.in_sync.end());
          ++changed_sets;
        }
      }
      REQUIRE(is_consistent(cluster.state().get().copies, cluster.state().get().shards));
    }
    CHECK(cluster_state(cluster.state().snapshot()).get() == cluster.state().get());
  }
  CHECK(changed_sets > 20);
  CHECK(losses > 0);
}

}  // namespace
