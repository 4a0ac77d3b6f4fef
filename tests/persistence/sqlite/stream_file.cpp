// Streams on disks that fail, and in damaged files.
#include "persistence/sqlite/stream_file.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/faulty_disk.hpp"
#include "persistence/sqlite/stream_rows.hpp"
#include "support/stream_conformance.hpp"
#include "support/stream_files.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::errc;
using casty::testkit::faulty_disk;
using namespace support;

constexpr casty::sqlite::stream_limits only_reports{.replaces_damaged_file = false};

// The states between which the failed write of a run leaves a store.
struct interrupted_run {
  store_model acknowledged;
  store_model attempted;
  errc failure = {};
};

interrupted_run write_until_failure(const stream_client& client, random_changes& random) {
  interrupted_run run;
  run.failure = client.describe().status.failure;
  for (unsigned step = 0; step < 100 && run.failure == errc{}; ++step) {
    run.failure = client.begin_write(random.write(run.attempted)).get().failure;
    if (run.failure == errc{}) {
      run.acknowledged = run.attempted;
      const auto shard = static_cast<std::uint32_t>(random.below(stream_client::default_shards));
      run.failure = random.below(3) == 0 ? client.read(shard).status.failure : errc{};
    }
  }
  return run;
}

bool describes(streams::store_description description, const store_model& model) {
  for (std::uint32_t shard = 0; shard < model.copies.size(); ++shard) {
    if (description.copies[shard] != model.copies[shard].state()) {
      return false;
    }
  }
  return description.list == model.list && description.histories == model.history_states();
}

void check_outcome(const stream_client& client, const interrupted_run& run) {
  const bool is_stored = describes(client.describe(), run.attempted);
  check_whole_store(client, is_stored ? run.attempted : run.acknowledged);
}

TEST_CASE("persistence/sqlite/stream_file: a crash keeps all acknowledged writes, and no part") {
  casty::actor_system system({.workers = 1});
  for (std::uint64_t seed = 1; seed <= 90; ++seed) {
    CAPTURE(seed);
    faulty_disk disk(seed);
    random_changes random(seed);
    interrupted_run run;
    {
      const stream_client client(system, disk.open());
      if (seed % 3 == 0) {
        disk.fail_sync_at(seed / 3);
      } else {
        disk.lose_power_at(seed < 50 ? seed : 4 * seed);
      }
      run = write_until_failure(client, random);
      REQUIRE(run.failure == errc::unavailable);
    }

    disk.repair();

    check_outcome({system, disk.open()}, run);
  }
}

TEST_CASE(
    "persistence/sqlite/stream_file: a crash or a full disk keeps events that wait for the index") {
  casty::actor_system system({.workers = 1});
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    faulty_disk disk(seed);
    interrupted_run run;
    {
      const stream_client client(system, disk.open());
      REQUIRE(client.describe().id == 7);
      if (seed % 4 == 0) {
        disk.fill_up_at(11 * seed);
      } else {
        disk.lose_power_at(11 * seed);
      }
      for (std::uint64_t end = 0; end < 20'000 && run.failure == errc{}; end += 400) {
        run.acknowledged = run.attempted;
        const streams::stream_change change = events_in_turn(0, end, 400, 30);
        run.attempted.apply(change);
        run.failure = client.write(change).failure;
      }
      REQUIRE(run.failure != errc{});
    }

    disk.repair();

    check_outcome({system, disk.open()}, run);
  }
}

TEST_CASE("persistence/sqlite/stream_file: a store continues without a write that did not fit") {
  casty::actor_system system({.workers = 1});
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    faulty_disk disk(seed);
    random_changes random(seed);
    interrupted_run run;
    {
      const stream_client client(system, disk.open());
      REQUIRE(client.describe().id == 7);
      disk.fill_up_at(7 * seed);

      run = write_until_failure(client, random);

      REQUIRE(run.failure == errc::full);
      check_whole_store(client, run.acknowledged);
    }
    disk.repair();
    // On this disk, SQLite pads a commit to the end of a sector. If only that fails, the commit is
    // complete in the log.
    check_outcome({system, disk.open()}, run);
  }
}

TEST_CASE("persistence/sqlite/stream_file: a file with a log opens on a full disk, for reading") {
  casty::actor_system system({.workers = 1});
  faulty_disk disk(1);
  const std::vector events = {casty::stored_value::of(1)};
  random_changes random(1);
  store_model model;
  {
    casty::testkit::blocking_journal plain(disk.open());
    REQUIRE(!plain.persist("plain", 0, events).failed());
    model = write_until_failure({system, plain.inner()}, random).acknowledged;
    disk.fill_up_at(1);  // the log stays, as after a kill
  }

  casty::testkit::blocking_journal plain(disk.open());
  const stream_client client(system, plain.inner());

  check_whole_store(client, model);
  CHECK(plain.load("plain", 0).events.size() == 1);
  const streams::store_write write = random.write(model);
  CHECK(client.begin_write(write).get().failure == errc::full);
  CHECK(plain.persist("plain", 1, events).failure == errc::full);
  CHECK(stream_client(system, plain.inner(), "orders").describe().status.failure == errc::full);
  disk.repair();  // the open journal has nothing in the cache of the disk
  CHECK(!plain.persist("plain", 1, events).failed());
  CHECK(!client.begin_write(write).get().failed());
  check_whole_store(client, model);
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/stream_file: delete_to refuses a replicated entity") {
  casty::testkit::blocking_journal plain(journal());
  const stream_client client(system, plain.inner());
  REQUIRE(client.describe().id == 7);
  SUBCASE("in the inbox") { REQUIRE(!client.write(events_in_turn(2, 0, 10)).failed()); }
  SUBCASE("in chunks") { REQUIRE(!client.write(events_in_turn(2, 0, 400)).failed()); }

  const casty::journal_status status = plain.delete_to("7", 1);

  CHECK(status.failure == errc::bad_argument);
  CHECK(status.detail.find("the replicated type 'accounts'") != std::string::npos);
  CHECK(client.load(2, "7").first == 1);
  CHECK(!plain.delete_to("unknown", 1).failed());
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/stream_file: a failed move keeps the inbox") {
  REQUIRE(!described().write(events_after(1, 0, 400)).failed());
  execute("UPDATE stream_entities SET checksum = 1");
  const stream_client client = described();
  REQUIRE(!client.write(events_after(0, 0, 2)).failed());

  const streams::store_write moves_both{{events_after(0, 2, 400), events_after(1, 400, 400)}};
  CHECK(client.begin_write(moves_both).get().failure == errc::corrupt);

  CHECK(client.describe().copies.at(0).end == 2);
  CHECK(!client.write(events_after(0, 2)).failed());
  CHECK(client.load(0, "alice").events.size() == 3);
}

TEST_CASE("persistence/sqlite/stream_file: a write syncs a list that has not changed") {
  casty::actor_system system({.workers = 1});
  faulty_disk disk(1);
  const stream_client client(system, disk.open());
  REQUIRE(client.describe().id == 7);
  for (int round = 0; round < 3; ++round) {
    const std::uint64_t syncs = disk.syncs();

    REQUIRE(!client.begin_write({.list = streams::store_list{1, {7}, {}, "x"}}).get().failed());

    CHECK(disk.syncs() > syncs);
  }
}

// All replies of a store. The text ends with the first failure.
std::string whole_content(const stream_client& client) {
  std::string text;
  const auto add = [&text](const casty::journal_status& status, const std::string& content) {
    if (!text.ends_with("corrupt")) {
      text += status.failed() ? std::string(to_string(status.failure)) : content + ".";
    }
  };
  streams::store_description description = client.describe();
  add(description.status, std::to_string(description.id));
  for (std::uint32_t shard = 0; shard < 2; ++shard) {
    add({}, std::to_string(description.copies[shard].end));
    for (const char* entity : {"", "alice", "bob", "carol"}) {
      const casty::event_page events = client.load(shard, entity);
      add(events.status, std::to_string(events.events.size()) + "/" + std::to_string(events.last));
    }
    const casty::entity_page names = client.entities(shard);
    add(names.status, std::to_string(names.entities.size()));
    const streams::stream_page page = client.read(shard);
    add(page.status, text_of(page.records));
  }
  return text;
}

// A file with several rows in each table.
struct filled_file : stream_files {
  filled_file() {
    {
      const stream_client client = described(tiny_limits);
      for (std::uint32_t shard = 0; shard < 2; ++shard) {
        streams::record_list records;
        for (std::uint64_t at = 0; at < 21; ++at) {
          const char* const entity = at % 3 == 0 ? "alice" : at % 3 == 1 ? "bob" : "carol";
          records.push_back(one_event(at + 1, entity, at / 3 + 1, 40));
        }
        REQUIRE(!client.write(confirmed_append(shard, 0, std::move(records))).failed());
      }
      for (std::uint64_t at = 0; at < 3; ++at) {
        REQUIRE(!client.write(confirmed_append(1, 21 + at, {one_event(22 + at, "bob", 8 + at)}))
                     .failed());
      }
    }
    image = folder::text_of(path);
    intact = whole_content(open());
  }

  // The replies must be correct until one of them reports the damage.
  void check_damage(const std::string& sql) {
    CAPTURE(sql);
    files.put(path, image);
    execute(sql);
    const std::string found = whole_content(open(only_reports));
    REQUIRE(found.ends_with("corrupt"));
    CHECK(intact.starts_with(found.substr(0, found.size() - 7)));
  }

  std::string image;
  std::string intact;
};

TEST_CASE_FIXTURE(filled_file,
                  "persistence/sqlite/stream_file: each changed, missing or swapped row is found") {
  const auto row_at = [](const std::string& table, const char* column, std::int64_t at) {
    return "(SELECT " + (column + (" FROM " + table)) + " ORDER BY checksum LIMIT 1 OFFSET " +
           std::to_string(at) + ")";
  };
  for (const char* const table :
       {"stream_catalog", "stream_inbox", "stream_chunks", "stream_entities", "stream_runs"}) {
    files.put(path, image);
    const std::int64_t count = rows(table);
    REQUIRE(count >= 3);
    const std::string update = std::string("UPDATE ") + table + " SET ";
    for (std::int64_t at = 0; at < count; ++at) {
      const std::string condition = " WHERE checksum = " + row_at(table, "checksum", at);
      check_damage(std::string("DELETE FROM ").append(table).append(condition));
      check_damage(std::string(update).append("content = substr(content, 2)").append(condition));
      check_damage(std::string(update)
                       .append("(checksum, content) = ")
                       .append(row_at(table, "checksum, content", (at + 1) % count))
                       .append(condition));
    }
    check_damage(std::string("DROP TABLE ") + table);
  }
}

TEST_CASE_FIXTURE(filled_file, "persistence/sqlite/stream_file: an error names file and table") {
  execute("UPDATE stream_catalog SET checksum = 1");

  CHECK(open(only_reports).describe().status.detail ==
        "casty: corrupt: " + path + ": the table stream_catalog has a row with a wrong checksum");
}

TEST_CASE_FIXTURE(filled_file, "persistence/sqlite/stream_file: a newer format is refused") {
  {
    casty::wire::byte_buffer head;
    casty::sqlite::encode(head, casty::sqlite::head_row{.format = 2});
    casty::sqlite::database file(path, nullptr);
    file.prepare("UPDATE stream_catalog SET checksum = ?, content = ? WHERE id = 0")
        .bind(casty::sqlite::row_checksum({casty::sqlite::stream_table::catalog, 0}, head.view()),
              head.view())
        .step();
    file.execute("DROP TABLE stream_runs");
  }

  const casty::journal_status status = open().describe().status;

  CHECK(status.failure == errc::unavailable);
  CHECK(status.detail.ends_with("(format 2); use that version"));
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/stream_file: a damaged log is refused at each opening") {
  const std::string crashed = files.file("crashed.sqlite");
  std::string image;
  std::string log;
  {
    const stream_client client(system, casty::sqlite_journal(path));
    REQUIRE(client.describe().id == 7);
    for (std::uint64_t index = 0; index < 3; ++index) {
      REQUIRE(!client.write(events_after(0, index)).failed());
    }
    image = folder::text_of(path);
    log = folder::text_of(path + "-wal");
  }
  const auto crash_with = [&](const std::string& frames) {
    files.put(crashed, image);
    files.put(crashed + "-wal", frames);
  };
  const auto stored_end = [&] {
    const casty::journal opened = casty::sqlite::open_journal(crashed, {}, nullptr, only_reports);
    return stream_client(system, opened).describe().copies[0].end;
  };
  crash_with(log);
  CHECK(stored_end() == 3);
  crash_with(log.substr(0, log.size() - 100));  // an interrupted commit
  CHECK(stored_end() == 2);

  for (const std::size_t at : {std::size_t{13}, std::size_t{100}, log.size() / 2}) {
    std::string damaged = log;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    crash_with(damaged);
    for (unsigned attempt = 0; attempt < 2; ++attempt) {
      CHECK_THROWS_WITH_AS(stored_end(), doctest::Contains("write-ahead log is damaged"),
                           casty::error);
    }
  }
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/stream_file: a load does not return what was rolled back") {
  namespace sqlite = casty::sqlite;
  (void)described();
  sqlite::database file(path, nullptr);
  sqlite::stream_file opened(file, {});
  opened.open();
  const sqlite::copy_request<casty::detail::load_request> load{"accounts", 0, {"alice", 0, 10}};
  for (const std::uint64_t count : {2U, 3U}) {
    const streams::stream_change change = events_after(0, 0, count, count);
    file.execute("BEGIN");
    REQUIRE(!opened.run(sqlite::write_store{"accounts", {{change}}}).failed());

    CHECK(text_of(opened.run(load).events.at(0)) == text_of(change.records[0]->values[0]));

    file.execute("ROLLBACK");
    opened.roll_back();
  }
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/stream_file: after a rollback, a query takes one step") {
  namespace sqlite = casty::sqlite;
  REQUIRE(!described().write(events_after(0, 0, 5)).failed());
  sqlite::database file(path, nullptr);
  sqlite::stream_file opened(file, with_least_steps());
  opened.open();
  const sqlite::copy_request<casty::detail::load_request> load{
      "accounts", 0, {"alice", 0, 9}, true};
  file.execute("BEGIN");
  REQUIRE(streams::is_unfinished(opened.run(load).status));

  file.execute("ROLLBACK; BEGIN");  // as on a full disk
  opened.roll_back();

  CHECK(opened.run(load).events.size() == 5);
}

}  // namespace
