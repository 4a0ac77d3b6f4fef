#include "cluster/services/copy_reports.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/copied_state.hpp"
#include "support/recording_service_host.hpp"

namespace {

using namespace casty::cluster;

// Member 1 owns all shards, and member 2 reads its reports.
struct TwoMembers {
  explicit TwoMembers(std::uint32_t shards) : cluster(2, shards) {
    cluster.open_all();
    assign_shards assigned{"accounts"};
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      assigned.changes.push_back({.shard = shard, .owner = 1});
    }
    cluster.apply(1, assigned);
    writer_host.agreed = reader_host.agreed = &cluster.state();
    writer_host.member = 1;
    reader_host.member = 2;
  }
  void report(const copy_report& current) {
    writer.publish("accounts", current);
    for (const auto& [key, value] : writer_host.records) {
      CHECK(reader.record_changed(1, key, value ? &*value : nullptr));
    }
  }

  support::copied_state cluster;
  support::recording_service_host writer_host;
  support::recording_service_host reader_host;
  copy_reports writer{writer_host};
  copy_reports reader{reader_host};
};

TEST_CASE("cluster/services/copy_reports: a record is bounded, and keeps each need of a recovery") {
  TwoMembers members(4096);
  copy_report large{.store_problem = std::string(100'000, 'p')};
  for (std::uint32_t shard = 0; shard < 4096; ++shard) {
    large.shards.push_back({shard, std::string(1000, 'w'), shard % 3 == 0});
    for (store_id id = 1; id <= 10; ++id) {
      large.shards.back().lag[id] = UINT64_MAX;
    }
  }

  members.report(large);

  CHECK(members.writer_host.records.begin()->second.value_or("").size() <= 8192);
  const std::vector<shard_report> read = members.reader.shards_of("accounts");
  REQUIRE(read.size() == 4096);
  CHECK(std::ranges::all_of(read, [](const shard_report& each) {
    return !each.waits_for.empty() && each.needs_recover == (each.shard % 3 == 0);
  }));
}

TEST_CASE(
    "cluster/services/copy_reports: each of many shards keeps its reason, and its lag counts") {
  TwoMembers members(100);
  copy_report report;
  for (std::uint32_t shard = 0; shard < 90; ++shard) {
    report.shards.push_back(
        {shard, "reason " + std::to_string(shard % 5), false, {{102, shard + 1}}});
  }

  members.report(report);

  for (std::uint32_t shard = 0; shard < 100; ++shard) {
    CHECK(members.reader.obstacle_of("accounts", shard) ==
          (shard < 90 ? "its shard waits: reason " + std::to_string(shard % 5) : ""));
  }
  CHECK(members.reader.lags_of("accounts").at(102) == copy_reports::store_lag{90, 90});
}

TEST_CASE("cluster/services/copy_reports: only a node that refuses loses the advice to forget it") {
  TwoMembers members(2);
  members.reader.set_link_problems([] {
    return casty::net::link_problems{{"a:1", {"two\nlines", true}}, {"a:12", {"no route"}}};
  });
  const shard_report refusing{.shard = 0, .waits_for = "start it", .advice = {"a:1", "if gone"}};
  const shard_report silent{.shard = 1, .waits_for = "start it", .advice = {"a:12", "if gone"}};

  members.report({.shards = {refusing, silent}});

  const std::vector<shard_report> read = members.reader.shards_of("accounts");
  CHECK(
      read.at(0).waits_for.starts_with("start it; there is no connection to a:1: two\\nlines; a"));
  CHECK(read.at(1).waits_for == "start it, or, if gone, run: casty cluster forget a:12");
}

TEST_CASE("cluster/services/copy_reports: a report counts only for its owner, until a recovery") {
  TwoMembers members(3);
  const shard_report lagging{.shard = 2, .lag = {{102, 40}}};
  members.report({.shards = {{0, "a file", true}, {1, "a file", true}, lagging}});
  REQUIRE(members.reader.shards_of("accounts").size() == 3);

  members.cluster.release(0, 2);
  members.cluster.apply(2, recover_shards{"accounts", {{1, 0}}});

  CHECK(members.reader.shards_of("accounts") == std::vector{lagging});
  CHECK(members.reader.obstacle_of("accounts").empty());
  members.report({.shards = {{1, "a file", true}}});
  CHECK(members.reader.obstacle_of("accounts") ==
        "shard 1 waits: a file; to accept a loss, run: casty cluster recover accounts, "
        "but only if no intact copy can return");
}

TEST_CASE("cluster/services/copy_reports: an empty report deletes the record") {
  TwoMembers members(1);
  members.report({.shards = {{0, "a file"}}});

  SUBCASE("from the replicator") { members.report({}); }
  SUBCASE("at the end of the member") { members.writer.member_ended(); }

  CHECK(!members.writer_host.records.begin()->second.has_value());
}

TEST_CASE("cluster/services/copy_reports: foreign and damaged records have no effect") {
  TwoMembers members(1);
  const std::string damaged = "\x05\xFF\xFF";

  CHECK(!members.reader.record_changed(1, "journal\naccounts", &damaged));
  CHECK(members.reader.record_changed(1, "copies\naccounts", &damaged));

  CHECK(members.reader.obstacle_of("accounts").empty());
}

TEST_CASE("cluster/services/copy_reports: a type without stores names the way to end replication") {
  TwoMembers members(1);
  members.cluster.remove(1);

  members.cluster.apply(2, close_store{"accounts"});

  CHECK(members.reader.obstacle_of("accounts").ends_with("casty cluster recover accounts"));
}

}  // namespace
