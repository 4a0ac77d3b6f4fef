#include "cluster/state/shard_table.hpp"

#include <string>

#include <doctest/doctest.h>

#include "cluster/state/cluster_state.hpp"

namespace {

using namespace casty::cluster;

use_shards used_by_all(std::uint32_t num_shards = 4) {
  return {.type = "accounts",
          .definition = {.num_shards = num_shards, .protocol = "Account"},
          .is_host = true};
}

// Members 1 to 3 use the type, and 1 and 2 host it. Member 1 owns shard 0 since epoch 100.
shard_table one_shard_owned() {
  shard_table table;
  use_shards guest = used_by_all();
  guest.is_host = false;
  REQUIRE(apply(table, 4, 1, used_by_all()));
  REQUIRE(apply(table, 5, 2, used_by_all()));
  REQUIRE(apply(table, 6, 3, guest));
  REQUIRE(apply(table, 7, 100, assign_shards{"accounts", {{0, 0, 1}}}));
  return table;
}

const shard_row& row(const shard_table& table, std::size_t shard) {
  return table.at("accounts").rows[shard];
}

TEST_CASE("cluster/shard_table: an owner hands off its shard to another host") {
  shard_table table = one_shard_owned();

  CHECK(apply(table, 8, 101, 1, release_shards{"accounts", {{0, 100, 2}}}));
  CHECK(row(table, 0) == shard_row{.epoch = 101, .owner = 2});
}

TEST_CASE("cluster/shard_table: commands for another epoch, owner or host have no effect") {
  shard_table table = one_shard_owned();
  const shard_table table_before = table;

  CHECK(!apply(table, 8, 101, 1, release_shards{"accounts", {{0, 99, 2}}}));
  CHECK(!apply(table, 8, 101, 2, release_shards{"accounts", {{0, 100, 2}}}));
  CHECK(!apply(table, 8, 101, 1, release_shards{"accounts", {{0, 100, 3}}}));
  CHECK(!apply(table, 8, 101, assign_shards{"accounts", {{0, 100, 2}}}));
  CHECK(!apply(table, 8, 101, assign_shards{"accounts", {{9, 0, 2}}}));
  CHECK(!apply(table, 8, 101, assign_shards{"other", {{0, 0, 2}}}));
  CHECK(table == table_before);
}

TEST_CASE("cluster/shard_table: the shards of a removed member remember it") {
  shard_table table = one_shard_owned();
  remove_member(table, 8, 1);

  CHECK(row(table, 0) == shard_row{.epoch = 100, .owner = 0, .former_owner = 1});
  CHECK(apply(table, 9, 102, assign_shards{"accounts", {{0, 100, 2}}}));
  CHECK(row(table, 0) == shard_row{.epoch = 102, .owner = 2});
}

TEST_CASE("cluster/shard_table: the definition changes only when no member uses the type") {
  shard_table table = one_shard_owned();
  CHECK(!apply(table, 8, 3, used_by_all(5)));
  for (const member_id id : {1, 2, 3}) {
    remove_member(table, 9, id);
  }
  CHECK(apply(table, 10, 4, used_by_all(5)));
  CHECK(table.at("accounts").rows.size() == 5);
  CHECK(is_consistent(table));
}

TEST_CASE("cluster/shard_table: a type has 1 to 4,096 shards") {
  shard_table table;
  CHECK(!apply(table, 1, 1, used_by_all(0)));
  CHECK(!apply(table, 1, 1, used_by_all(4097)));
  CHECK(apply(table, 1, 1, used_by_all(4096)));
}

TEST_CASE("cluster/shard_table: is a part of the snapshot") {
  cluster_state state(first_state{.founders = {{.address = "a:1", .incarnation = 1}}});
  CHECK(state.apply(2, {1, 1, {used_by_all()}}).result == change_result::applied);
  CHECK(state.apply(3, {1, 2, {assign_shards{"accounts", {{0, 0, 1}}}}}).result ==
        change_result::applied);
  CHECK(state.get().shards.at("accounts").rows[0] == shard_row{.epoch = 3, .owner = 1});
  CHECK(cluster_state(casty::byte_view(state.snapshot())).get() == state.get());
}

TEST_CASE(
    "cluster/shard_table: only pinned shards that never had an owner can change their address") {
  shard_table table;
  use_shards used = used_by_all();
  used.definition.pinned_to = {"a:1", "b:1"};
  REQUIRE(apply(table, 1, 1, used));
  table.at(used.type).rows[0] = {.epoch = 1, .owner = 1};
  remove_member(table, 2, 1);

  used.definition.pinned_to = {"b:1", "a:1"};
  CHECK(!apply(table, 3, 2, used));
  used.definition.pinned_to = {"a:1", "c:1"};
  CHECK(apply(table, 4, 2, used));
}

}  // namespace
