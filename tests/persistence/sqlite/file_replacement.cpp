// Damage in files with streams: of one copy, and of the file as a whole.
#include "persistence/sqlite/file_replacement.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "support/damaged_files.hpp"

namespace {

using casty::errc;
using casty::testkit::blocking_journal;
using namespace support;

// Two shards with 40 events each, in several chunks.
struct two_copies : damaged_files {
  two_copies() {
    const stream_client client = described(tiny_limits);
    for (std::uint32_t shard = 0; shard < 2; ++shard) {
      REQUIRE(!client.write(events_in_turn(shard, 0, 40, 40)).failed());
      REQUIRE(client.entities(shard).entities.size() == 40);
    }
  }

  void damage_first_chunk() const {
    execute(
        "UPDATE stream_chunks SET checksum = 1 WHERE rowid = (SELECT min(rowid) FROM "
        "stream_chunks)");
  }
  [[nodiscard]] static streams::store_findings await_damage(const stream_client& client) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    streams::store_findings found;
    while (!found.has_damage && std::chrono::steady_clock::now() < deadline) {
      (void)client.read(3);
      found = client.store().take_findings();
    }
    return found;
  }
};

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: a bad row costs one copy") {
  damage_first_chunk();
  const stream_client client = described();

  CHECK(client.load(0, "0").status.failure == errc::corrupt);

  CHECK(client.store().take_findings().has_damage);
  CHECK(client.load(1, "0").events.size() == 1);
  const streams::store_description description = client.describe();
  CHECK(description.damaged.size() == 1);
  CHECK(description.damaged.at(0).ends_with("stream_chunks has a row with a wrong checksum"));
  CHECK(description.kept_file.empty());
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: the readable records return") {
  damage_first_chunk();
  const stream_client client = described();
  REQUIRE(client.load(0, "0").status.failed());
  const auto change = [&](streams::change_kind kind) {
    return client.write({.kind = kind, .history = streams::first_damaged_copy}).detail;
  };

  CHECK(change(streams::change_kind::set_aside) == "");
  CHECK(change(streams::change_kind::take_back) == "");

  CHECK(client.describe().copies[0].end == 40);
  CHECK(client.describe().damaged.empty());
  CHECK(client.load(0, "0").last == 0);
  CHECK(client.load(0, "39").events.size() == 1);
}

TEST_CASE_FIXTURE(damaged_files, "persistence/sqlite/file_replacement: a lost write is damage") {
  CHECK(notices_lost_write());
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: an outdated sum is no damage") {
  execute("CREATE TABLE former AS SELECT * FROM index_sums");
  REQUIRE(!described(tiny_limits).write(events_in_turn(0, 40, 40, 40)).failed());
  REQUIRE(described().load(0, "0").last == 2);

  execute("REPLACE INTO index_sums SELECT * FROM former");  // as after writes of release 0.4

  CHECK(described().load(0, "0").last == 2);
}

TEST_CASE_FIXTURE(two_copies,
                  "persistence/sqlite/file_replacement: a repeated number is reported") {
  const stream_client client = described();

  REQUIRE(!client.write(confirmed_append(1, 40, {one_event(41, "7", 1)})).failed());

  CHECK(client.load(1, "7").events.size() == 1);
  const streams::store_findings found = client.store().take_findings();
  REQUIRE(found.repeats.size() == 1);
  CHECK(found.repeats[0].shard == 1);
  CHECK(found.repeats[0].entity == "7");
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: a backup finds a bad row") {
  damage_first_chunk();
  const stream_client client = described({.check_delay = std::chrono::hours(1)});

  CHECK(client.begin_backup(files.file("backup"), 9).get().failure == errc::corrupt);

  CHECK_FALSE(std::filesystem::exists(files.file("backup")));
  CHECK(await_damage(client).has_damage);
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: the check begins again") {
  const stream_client client =
      described({.check_delay = {}, .check_interval = std::chrono::milliseconds(50)});
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(2500);
  while (std::chrono::steady_clock::now() < end) {
    (void)client.read(3);
  }

  CHECK(client.store().take_findings().unchecked_seconds <= 1);
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: intact streams move over") {
  damage_tree("stream_runs");
  const std::string damaged = folder::text_of(path);
  casty::sqlite::stream_limits limits;
  SUBCASE("at the opening") {}
  SUBCASE("in use") {
    limits = {.checked_at_once_bytes = 0, .check_delay = std::chrono::milliseconds(300)};
  }
  const casty::journal opened = journal(limits);
  const stream_client client(system, opened);
  streams::store_description description = client.describe();
  if (description.kept_file.empty()) {
    REQUIRE(await_damage(client).has_damage);
    description = client.describe();
  }

  CHECK(description.kept_file == path + ".damaged-1");
  CHECK(folder::text_of(description.kept_file) == damaged);
  CHECK(description.id == 7);
  CHECK(description.copies[1].end == 40);
  CHECK(description.damaged.size() == 2);  // both may have had rows in that table
  CHECK_FALSE(client.write(events_after(2, 0)).failed());
  CHECK_FALSE(blocking_journal(opened).entities("", 1).status.failed());
}

TEST_CASE_FIXTURE(damaged_files, "persistence/sqlite/file_replacement: the inbox loses one row") {
  {
    const stream_client client = described(tiny_limits);
    for (std::uint64_t previous = 0; previous < 3; ++previous) {
      for (std::uint32_t shard = 0; shard < 2; ++shard) {
        REQUIRE(!client.write(events_in_turn(shard, previous, 1)).failed());
      }
    }
  }
  execute("UPDATE stream_inbox SET checksum = 1 WHERE id = 3");
  (void)journal(tiny_limits);  // the process ends before it sets the copy aside
  const stream_client client = open();

  const streams::store_description description = client.describe();

  CHECK(description.id == 7);
  CHECK(description.damaged.size() == 1);
  CHECK(client.entities(1).entities.size() == 3);
  for (const auto kind : {streams::change_kind::set_aside, streams::change_kind::take_back}) {
    REQUIRE(!client.write({.kind = kind, .history = streams::first_damaged_copy}).failed());
  }
  CHECK(client.entities(0).entities == std::vector<std::string>{"0", "2"});
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: older copies get a new id") {
  const std::string running = path;
  const stream_client writer(system, casty::sqlite_journal(running));
  REQUIRE(!writer.describe().status.failed());
  REQUIRE(!writer.write(events_in_turn(0, 40, 1, 40)).failed());
  path = files.file("without its log");
  files.put(path, folder::text_of(running));

  streams::store_description description = open().describe();

  CHECK(description.id != 7);
  CHECK(description.copies[0].end == 40);
  CHECK(description.file_damage.ends_with("so the newest commits are lost"));
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: lost data is not empty data") {
  flip(path, 0);
  {
    const casty::journal opened = journal();

    const streams::store_description description = stream_client(system, opened).describe(9);

    CHECK(description.copies.empty());
    CHECK(description.list.stores.size() == 1);  // so the type waits for another store
    CHECK(blocking_journal(opened).load("alice", 0).status.detail.ends_with("--file PATH"));
  }
  CHECK(casty::sqlite::accept_loss(path));
  CHECK_FALSE(blocking_journal(journal()).load("alice", 0).status.failed());
}

TEST_CASE_FIXTURE(two_copies, "persistence/sqlite/file_replacement: some files stay in place") {
  std::string reason;
  SUBCASE("with plain data") {
    REQUIRE(!blocking_journal(journal()).persist("bob", 0, {casty::stored_value::of(1)}).failed());
  }
  SUBCASE("after three others") {
    for (const char* const suffix : {".damaged-1", ".damaged-2", ".damaged-3"}) {
      files.put(path + suffix, "");
    }
    reason = "replace the disk";
  }
  damage_tree("stream_runs");
  const std::string damaged = folder::text_of(path);

  CHECK(refusal().starts_with("casty: corrupt: " + path));
  CHECK(refusal().ends_with(reason));
  CHECK(folder::text_of(path) == damaged);
}

}  // namespace
