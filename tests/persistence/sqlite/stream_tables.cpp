// The tables in which a file keeps its records, and the space that they take.
#include "persistence/sqlite/stream_tables.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include <doctest/doctest.h>

#include "support/stream_files.hpp"

namespace {

using casty::sqlite::stream_tables;
using namespace support;

// The tables without a writer's thread, so that a test decides what a commit contains.
struct open_tables {
  explicit open_tables(const casty::sqlite::stream_limits& limits = {}) {
    file.execute("PRAGMA synchronous = OFF; PRAGMA journal_mode = MEMORY");
    casty::sqlite::stream_catalog::create_in(file);
    file.execute("BEGIN");
    tables = std::make_unique<stream_tables>(file, limits);
    tables->add_store({"accounts", 7, 100});
  }

  void write(streams::stream_change change) {
    REQUIRE(tables->write(*tables->find_store("accounts"), {{std::move(change)}}).detail == "");
  }
  void commit() {
    tables->finish_transaction();
    tables->after_commit();
    file.execute("COMMIT; BEGIN");
  }
  [[nodiscard]] std::int64_t rows(const std::string& table) {
    return file.number("SELECT count(*) FROM " + table);
  }
  [[nodiscard]] stream_tables::open_copy& copy(std::uint32_t shard) {
    return *tables->find_copy("accounts", shard);
  }
  [[nodiscard]] casty::event_page load(const std::string& entity) {
    return tables->entities_of(copy(0), entity).load(copy(0).stream, entity, 0, SIZE_MAX);
  }

  support::folder files;
  casty::sqlite::database file{files.file("streams"), nullptr};
  std::unique_ptr<stream_tables> tables;
};

TEST_CASE_FIXTURE(open_tables, "persistence/sqlite/stream_tables: a commit writes one row") {
  for (std::uint32_t shard = 0; shard < 10; ++shard) {
    write(events_after(shard, 0));
    write(events_after(shard, 1));
  }

  commit();

  CHECK(rows("stream_inbox") == 1);
  CHECK(rows("stream_chunks") == 0);
}

TEST_CASE_FIXTURE(open_tables, "persistence/sqlite/stream_tables: a page bypasses the inbox") {
  write(events_after(0, 0, 64, 4000));

  commit();

  CHECK(rows("stream_inbox") == 0);
  CHECK(rows("stream_chunks") == 64);
}

TEST_CASE_FIXTURE(open_tables,
                  "persistence/sqlite/stream_tables: a load moves only for its own entity") {
  streams::stream_change unconfirmed = confirmed_append(0, 0, {one_event(1, "bob", 1)});
  unconfirmed.confirmed = {};
  write(unconfirmed);
  (void)tables->chunks_of(copy(0));
  write(confirmed_append(0, 1, {one_event(2, "alice", 1)}));
  commit();

  CHECK(load("carol").last == 0);
  CHECK(!tables->has_changes());
  CHECK(load("bob").last == 1);  // it was confirmed in the inbox
  CHECK(tables->has_changes());
}

TEST_CASE("persistence/sqlite/stream_tables: the inbox is bounded, and no commit moves all of it") {
  constexpr std::uint32_t shards = 40;
  constexpr std::size_t records_max = 400;
  open_tables opened({.inbox_weight = records_max * casty::sqlite::stream_limits::weight_min});
  opened.write(events_after(shards, 0));  // a quiet stream must not keep later rows
  std::size_t records = 0;
  std::size_t moved_max = 0;

  for (std::uint64_t step = 0; step < 400; ++step) {
    for (std::uint64_t each = 8 * step; each < 8 * step + 8; ++each) {
      opened.write(events_after(static_cast<std::uint32_t>(each % shards), each / shards));
    }
    opened.commit();
    const std::size_t unmoved = std::exchange(records, 0) + 8;
    for (const auto& [shard, copy] : opened.tables->find_store("accounts")->copies) {
      records += shard == shards ? 0 : copy->inbox.size();
    }
    moved_max = std::max(moved_max, unmoved - records);
    REQUIRE(opened.rows("stream_inbox") <= 2 * records_max / 8);
  }

  CHECK(moved_max <= records_max / 10);
  CHECK(opened.copy(shards).inbox.empty());
}

TEST_CASE("persistence/sqlite/stream_tables: compaction deletes rows, in any order of entities") {
  constexpr std::uint64_t count = 200;
  for (const std::uint64_t stride : {1U, 199U, 77U}) {
    open_tables opened;
    for (std::uint64_t at = 0; at < count; ++at) {
      opened.write(confirmed_append(0, at, {one_event(at + 1, std::to_string(at), 1, 3000)}));
    }

    for (std::uint64_t at = 0; at < count; ++at) {
      const std::string entity = std::to_string(at * stride % count);
      opened.write(confirmed_append(0, count + at, {deletion(count + at + 1, entity, 1)}));
      REQUIRE(opened.load(entity).events.empty());
    }

    CHECK(opened.rows("stream_chunks") <= 4);
  }
}

TEST_CASE_FIXTURE(open_tables, "persistence/sqlite/stream_tables: a long history is deleted") {
  constexpr std::uint64_t count = 20'000;
  write(events_after(0, 0, count));
  commit();

  write(confirmed_append(0, count, {deletion(count + 1, "alice", count - 1)}));

  CHECK(load("alice").first == count);
  CHECK(rows("stream_chunks") <= 2);
  CHECK(rows("stream_runs") == 1);
}

TEST_CASE("persistence/sqlite/stream_tables: the rows of an erased copy are deleted in steps") {
  open_tables opened(tiny_limits);
  opened.write(events_after(0, 0, 300));
  opened.commit();
  opened.write({streams::change_kind::erase, 0});
  opened.write(events_after(0, 0, 2));
  opened.commit();

  unsigned steps = 0;
  for (; opened.tables->has_erased_streams(); ++steps) {
    opened.tables->delete_erased_rows();
    opened.commit();
  }

  CHECK(steps > 1);
  CHECK(opened.rows("stream_chunks") + opened.rows("stream_runs") == 0);
  CHECK(opened.rows("stream_entities") == 1);
  CHECK(opened.load("alice").events.size() == 2);
}

TEST_CASE_FIXTURE(open_tables, "persistence/sqlite/stream_tables: entities share a checked chunk") {
  write(confirmed_append(0, 0, {one_event(1, "alice", 1), one_event(2, "bob", 1)}));
  (void)tables->chunks_of(copy(0));
  file.execute("UPDATE stream_chunks SET checksum = ~checksum");
  CHECK_THROWS_AS((void)load("alice"), casty::error);
  CHECK_THROWS_AS((void)load("bob"), casty::error);
  file.execute("UPDATE stream_chunks SET checksum = ~checksum");
  REQUIRE(load("alice").events.size() == 1);

  file.execute("DELETE FROM stream_chunks");

  CHECK(load("bob").events.size() == 1);
}

TEST_CASE_FIXTURE(open_tables,
                  "persistence/sqlite/stream_tables: a truncated record leaves the cache") {
  streams::stream_change change = events_after(0, 0, 3);
  change.confirmed.index = 1;
  write(change);
  REQUIRE(load("alice").events.size() == 1);

  write({.kind = streams::change_kind::truncate, .end = 1, .confirmed = {1, 1}});
  write(events_after(0, 1, 1, 100));

  CHECK(load("alice").events.at(1).bytes.size() >= 100);
}

TEST_CASE_FIXTURE(open_tables,
                  "persistence/sqlite/stream_tables: a deleted record leaves the cache") {
  write(events_after(0, 0, 200));
  REQUIRE(load("alice").events.size() == 200);

  write(confirmed_append(0, 200, {deletion(201, "alice", 1)}));

  CHECK_THROWS_AS((void)tables->chunks_of(copy(0)).record_at(copy(0).stream, 1), casty::error);
}

struct lagging_tables : open_tables {
  lagging_tables() {
    write(events_in_turn(0, 0, 400));
    commit();
    REQUIRE(copy(0).chunks_end == 400);
    REQUIRE(copy(0).stored.indexed == 0);
  }
  void reopen() { tables = std::make_unique<stream_tables>(file, casty::sqlite::stream_limits()); }
};

TEST_CASE_FIXTURE(lagging_tables,
                  "persistence/sqlite/stream_tables: a load indexes only for its own entity") {
  CHECK(load("carol").last == 0);
  CHECK(!tables->has_changes());
  CHECK(load("7").events.size() == 4);
}

TEST_CASE_FIXTURE(lagging_tables,
                  "persistence/sqlite/stream_tables: the opening and a small commit do not index") {
  reopen();
  write(events_in_turn(0, 400, 1));
  commit();

  CHECK(copy(0).stored.indexed == 0);
  CHECK(load("7").events.size() == 4);
}

TEST_CASE_FIXTURE(lagging_tables,
                  "persistence/sqlite/stream_tables: a lost chunk is found before it is indexed") {
  file.execute("DELETE FROM stream_chunks WHERE rowid = 2");

  CHECK_THROWS_WITH_AS((void)load("7"), doctest::Contains("lost a row"), casty::error);
}

TEST_CASE(
    "persistence/sqlite/stream_tables: the first move after its confirmation applies a deletion") {
  for (const bool reopens : {false, true}) {
    lagging_tables opened;
    streams::stream_change change = events_in_turn(0, 400, 400);
    change.records.push_back(deletion(++change.end, "7", 8));
    opened.write(change);
    opened.commit();
    if (reopens) {
      opened.reopen();
    }

    opened.write(events_in_turn(0, 801, 400));
    opened.commit();

    CHECK(opened.copy(0).stored.indexed == 1201);
  }
}

TEST_CASE(
    "persistence/sqlite/stream_tables: streams are indexed in turn, and their lag is bounded") {
  for (const std::uint32_t shards : {4U, 12U}) {
    open_tables opened;
    for (std::uint64_t end = 400; end <= 4800; end += 400) {
      for (std::uint32_t shard = 0; shard < shards; ++shard) {
        opened.write(events_in_turn(shard, end - 400, 400));
      }

      opened.commit();

      unsigned indexed = 0;
      for (std::uint32_t shard = 0; shard < shards; ++shard) {
        indexed += opened.copy(shard).stored.indexed == end ? 1U : 0U;
        CHECK(end - opened.copy(shard).stored.indexed < 4096);
      }
      CHECK((indexed <= 1 || shards == 12));  // so many reach the limit before their turn
    }
  }
}

TEST_CASE_FIXTURE(
    open_tables,
    "persistence/sqlite/stream_tables: events of very few or many entities do not wait") {
  write(events_in_turn(0, 0, 400, 2));
  write(events_in_turn(1, 0, 1024, 1024));
  write(events_in_turn(2, 0, 1023, 1023));

  commit();

  CHECK(copy(0).stored.indexed == 400);
  CHECK(copy(1).stored.indexed == 1024);
  CHECK(copy(2).stored.indexed == 0);
}

TEST_CASE_FIXTURE(
    open_tables,
    "persistence/sqlite/stream_tables: late confirmations do not move a stream each time") {
  for (std::uint64_t end = 0; end < 420; end = copy(0).stored.state.end) {
    streams::stream_change change = events_after(0, end, end == 0 ? 400 : 1);
    change.confirmed.index = end == 0 ? 0 : end - 3;

    write(change);
    commit();
  }

  CHECK(copy(0).chunks_end == 401);
}

TEST_CASE_FIXTURE(open_tables,
                  "persistence/sqlite/stream_tables: a large deletion is due when it is visible") {
  write(events_after(0, 0, 1000));
  streams::stream_change large = confirmed_append(0, 1000, {deletion(1001, "alice", 500)});
  large.confirmed.index = 1000;
  write(large);
  commit();
  CHECK(!tables->is_behind());

  write({.previous = 1001, .end = 1001, .confirmed = {1, 1001}});
  tables->continue_indexing();
  write(confirmed_append(0, 1001, {deletion(1002, "alice", 600)}));
  commit();

  CHECK(copy(0).stored.indexed == 1001);
  CHECK(!tables->is_behind());  // the small one waits
}

// 1,000 indexed events of 10 entities.
struct stepping_tables : open_tables {
  stepping_tables() : open_tables(with_least_steps({})) {
    write(events_in_turn(0, 0, 1000, 10));
    (void)tables->entities_of(copy(0));
    commit();
  }
  [[nodiscard]] bool step() { return tables->try_entities_of(copy(0), {}, passed) != nullptr; }

  casty::sqlite::step_deadline passed{std::chrono::milliseconds(0)};
};

TEST_CASE_FIXTURE(stepping_tables,
                  "persistence/sqlite/stream_tables: an interrupted deletion is completed") {
  write(confirmed_append(0, 1000, {deletion(1001, "7", 90)}));
  for (unsigned steps = 0; steps < 40; ++steps) {
    REQUIRE(!step());
    commit();
  }

  SUBCASE("between commits") {
    unsigned steps = 0;
    for (; tables->is_behind(); ++steps) {
      tables->continue_indexing();
    }
    CHECK(steps == 50);
  }
  SUBCASE("by a purge") {
    while (!tables->purge(copy(0).stream, passed)) {
      commit();
    }
    CHECK(copy(0).stored.indexed == 1001);
  }
  SUBCASE("after a restart") {
    tables = std::make_unique<stream_tables>(file, casty::sqlite::stream_limits());
  }

  CHECK(load("7").first == 91);
  CHECK(tables->entities_of(copy(0)).events(copy(0).stream, 0, 1001, 1000).events.size() == 910);
}

TEST_CASE_FIXTURE(stepping_tables,
                  "persistence/sqlite/stream_tables: a deletion does not delay other entities") {
  write(confirmed_append(0, 1000, {deletion(1001, "7", 90)}));
  REQUIRE(!step());

  CHECK(tables->try_entities_of(copy(0), "3", passed) != nullptr);
  CHECK(tables->try_entities_of(copy(0), "7", passed) == nullptr);
}

TEST_CASE_FIXTURE(stepping_tables,
                  "persistence/sqlite/stream_tables: a query ends although writes continue") {
  write(events_in_turn(0, 1000, 500, 10));
  commit();

  for (std::uint64_t end = 1500; !step(); end += 50) {
    REQUIRE(end < 2500);
    write(events_in_turn(0, end, 50, 10));
    commit();
  }
}

TEST_CASE_FIXTURE(stepping_tables,
                  "persistence/sqlite/stream_tables: a check in steps finds only a stale row") {
  file.execute("CREATE TABLE former AS SELECT * FROM stream_entities");
  write(events_in_turn(0, 1000, 10, 10));
  (void)tables->entities_of(copy(0));
  // Between the steps, rows change and appear on both sides of the cursor.
  const auto count_steps = [this] {
    unsigned steps = 0;
    for (std::int64_t stream = 0; tables->verify_next(stream); ++steps) {
      const std::uint64_t end = copy(0).stored.state.end;
      write(confirmed_append(0, end, {one_event(end + 1, std::to_string(end * 7 % 13), end)}));
      (void)tables->entities_of(copy(0));
    }
    return steps;
  };

  CHECK(count_steps() > 10);
  file.execute("REPLACE INTO stream_entities SELECT * FROM former WHERE name = x'35'");
  CHECK_THROWS_WITH_AS(count_steps(), doctest::Contains("outdated row"), casty::error);
}

TEST_CASE_FIXTURE(stepping_tables,
                  "persistence/sqlite/stream_tables: a damaged, lagging index finds its entities") {
  write(confirmed_append(0, 1000, {deletion(1001, "7", 90)}));
  commit();
  copy(0).is_damaged = true;

  CHECK(tables->has_entity(copy(0), "7"));
  CHECK(!tables->has_entity(copy(0), "nobody"));
}

}  // namespace
