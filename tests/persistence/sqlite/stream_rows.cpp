// The stored form of streams.
#include "persistence/sqlite/stream_rows.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/golden.hpp"
#include "support/source_path.hpp"
#include "support/stream_conformance.hpp"
#include "support/stream_files.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using namespace support;

constexpr const char* golden_streams = "persistence/golden/streams_format_1.sql";
// The same writes. The record that is partly deleted has lost its first event.
constexpr const char* golden_shortened = "persistence/golden/streams_format_1_shortened.sql";

// Each is a commit. With `tiny_limits`, the first one bypasses the inbox.
std::vector<streams::store_write> golden_writes() {
  using enum streams::record_kind;
  const casty::stored_type type({"Deposited", 2, "{u8}"});
  const auto value = [&type](std::uint64_t number) {
    return casty::stored_value{type, {static_cast<std::byte>(number)}};
  };
  streams::record_list records = {share({epoch, 1, 812})};
  for (std::uint64_t at = 0; at < 10; ++at) {
    records.push_back(share({events,
                             3 + 2 * at,
                             at / 2 * 2,
                             0,
                             at % 2 == 0 ? "alice" : "bob",
                             {value(at), value(99)}}));
  }
  records.push_back(share({snapshot, 22, 3, 2, "alice", {value(3)}}));
  records.push_back(support::deletion(23, "alice", 3));
  return {{{confirmed_append(2, 0, records)}, streams::store_list{5, {7, 300}, {400}}},
          {{confirmed_append(2, 23, {share({events, 24, 10, 0, "bob", {value(11)}})}),
            {.shard = 3, .end = 9, .records = {share({epoch, 1, 901})}, .confirmed = {901, 20}}}}};
}

std::string stream_tables_as_sql(const std::string& path) {
  casty::sqlite::database file(path, nullptr);
  const auto lines = [&file](const std::string& select) {
    return file.text("SELECT group_concat(line || char(10), '') FROM (" + select + ")");
  };
  const auto inserts = [&lines](const std::string& table, const std::string& keys) {
    return lines("SELECT 'INSERT INTO " + table + " VALUES(' || " + keys +
                 " || ', ' || checksum || ', ' || quote(content) || ');' AS line FROM " + table);
  };
  const std::string named = "stream || ', ' || quote(name)";
  return "-- The tables of streams in a journal. Another format gets another file.\n" +
         lines("SELECT sql || ';' AS line FROM sqlite_schema WHERE name GLOB 'stream_*'") +
         inserts("stream_catalog", "id") + inserts("stream_inbox", "id") +
         inserts("stream_chunks", "stream || ', ' || last") + inserts("stream_entities", named) +
         inserts("stream_runs", named + " || ', ' || last");
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/stream_rows: new rows match the golden file") {
  {
    const stream_client client = described(tiny_limits);
    for (const streams::store_write& write : golden_writes()) {
      REQUIRE(client.begin_write(write).get().detail == "");
    }
  }

  check_golden(golden_shortened, stream_tables_as_sql(path));
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/stream_rows: the golden file is read") {
  store_model model;
  for (const streams::store_write& write : golden_writes()) {
    for (const streams::stream_change& change : write.changes) {
      model.copies[change.shard].apply(change);
    }
    model.list = write.list.value_or(model.list);
  }
  (void)journal();

  execute(folder::text_of(source_path(std::string("tests/") + golden_streams)));

  stream_client client = open();
  client.expect_whole_records();
  check_whole_store(client, model);
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/stream_rows: streams only add tables to an older journal") {
  std::filesystem::copy_file(source_path("tests/releases/94109b0/journal.sqlite"), path);
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  const auto plain_part = [this] {
    return casty::sqlite::database(path, nullptr)
        .text(
            "SELECT replace(replace(group_concat(sql), ' checksum INTEGER,', ''), "
            "' committed_at INTEGER,', '') || (SELECT count(*) FROM events) || "
            "(SELECT * FROM pragma_user_version) || (SELECT * FROM pragma_application_id) "
            "FROM sqlite_schema WHERE tbl_name NOT GLOB 'stream_*' AND tbl_name <> 'index_sums'");
  };
  const std::string original = plain_part();
  (void)open().read(0);
  CHECK(rows("sqlite_schema WHERE name GLOB 'stream_*'") == 0);

  REQUIRE(!described().write(events_after(0, 0)).failed());

  CHECK(plain_part() == original);
  CHECK(described().read(0).records.size() == 1);
  CHECK(!casty::testkit::blocking_journal(journal()).read(0, 10).events.empty());
}

}  // namespace
