#include "persistence/sqlite/file_check.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/stream_files.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::errc;
using namespace support;

// Its larger tables and indexes need several steps.
struct file_to_check : stream_files {
  file_to_check() {
    const casty::journal opened = journal(tiny_limits);
    const stream_client client(system, opened);
    REQUIRE(client.describe().id == 7);
    streams::record_list records;
    for (std::uint64_t at = 1; at <= 2500; ++at) {
      const std::string name = std::string("'\0\xff", 3) + std::to_string(at);
      opened->persist(name, 0, {casty::stored_value::of(1)}, casty::ignored);
      records.push_back(one_event(at, name, 1));
    }
    REQUIRE(!client.write(confirmed_append(0, 0, records)).failed());
    REQUIRE(!client.write(events_after(1, 0, 8000)).failed());
  }

  // Returns the text of the damage, if any.
  [[nodiscard]] std::string run_check() const {
    casty::sqlite::database file(path, nullptr);
    casty::sqlite::file_check check(file);
    check.start_after({});
    for (unsigned steps = 0; check.deadline(); ++steps) {
      REQUIRE(steps < 100);
      if (const auto damage = check.step()) {
        return damage->what();
      }
    }
    return {};
  }

  void damage_page(std::int64_t page) const {
    files.put(path, folder::text_of(path).replace(static_cast<std::size_t>(page - 1) * 4096, 7,
                                                  "damaged"));
  }

  // The operations of this journal do not read the damaged part.
  [[nodiscard]] casty::journal await_damage() {
    casty::journal opened = journal({.checked_at_once_bytes = 0, .check_delay = {}});
    const stream_client client(system, opened);
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    casty::journal_status status;
    for (std::uint64_t end = 0; !status.failed() && std::chrono::steady_clock::now() < deadline;
         ++end) {
      status = end < 100 ? client.write(events_after(2, end)) : client.entities(1).status;
    }
    CHECK(status.failure == errc::corrupt);
    CHECK(status.detail.starts_with("casty: corrupt: " + path));
    return opened;
  }
};

TEST_CASE_FIXTURE(file_to_check, "persistence/sqlite/file_check: an intact file passes") {
  CHECK(run_check() == "");
}

TEST_CASE_FIXTURE(file_to_check, "persistence/sqlite/file_check: each table and index is read") {
  const std::string image = folder::text_of(path);
  const std::string trees = "sqlite_schema";
  for (std::int64_t at = 0; at < rows(trees); ++at) {
    CAPTURE(at);
    damage_page(number("SELECT rootpage FROM " + trees + " LIMIT 1 OFFSET " + std::to_string(at)));

    CHECK_THROWS_AS((void)run_check(), casty::sqlite::failure);

    files.put(path, image);
  }
}

TEST_CASE_FIXTURE(file_to_check,
                  "persistence/sqlite/file_check: a damaged row fails only its copy") {
  execute("UPDATE stream_chunks SET checksum = 1 WHERE last = 8000");

  casty::testkit::blocking_journal plain(await_damage());

  CHECK(plain.read(0, 1).events.size() == 1);
}

TEST_CASE_FIXTURE(file_to_check, "persistence/sqlite/file_check: a damaged page ends the journal") {
  damage_page(number("SELECT rootpage FROM sqlite_schema WHERE name = 'snapshots'"));

  casty::testkit::blocking_journal plain(await_damage());

  CHECK(plain.read(0, 1).status.failure == errc::corrupt);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_check: a late step reads only one row") {
  REQUIRE(!described(tiny_limits).write(events_in_turn(0, 0, 100)).failed());
  casty::sqlite::database file(path, nullptr);
  casty::sqlite::file_check check(file);

  unsigned steps = 0;
  while (check.advance(casty::sqlite::step_deadline(std::chrono::milliseconds(0)))) {
    REQUIRE(++steps < 1000);
  }

  CHECK(steps > 100);
}

}  // namespace
