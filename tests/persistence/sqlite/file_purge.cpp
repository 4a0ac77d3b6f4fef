// The bytes and the space of deleted data.
#include "persistence/sqlite/file_purge.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/faulty_disk.hpp"
#include "support/stream_conformance.hpp"
#include "support/stream_files.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::errc;
using casty::sqlite::stream_limits;
using casty::testkit::blocking_journal;
using casty::testkit::faulty_disk;
using namespace std::chrono_literals;
using namespace support;

constexpr stream_limits purges_soon{.quiet_time = 10ms, .step_time = 0ms};
constexpr stream_limits purges_late{.purge_delay = 1h, .quiet_time = 1h};

bool becomes_true(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + 30s;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) {
      return false;
    }
    std::this_thread::yield();
  }
  return true;
}

casty::stored_value repeated_text(const std::string& text, std::size_t count = 2) {
  std::string whole;
  for (std::size_t each = 0; each < count; ++each) {
    whole += text;
  }
  return casty::stored_value::of(whole);
}

// A checkpoint moves bytes from the log to the file, so the log is read first.
bool has_secret(const std::string& path) {
  return folder::text_of(path + "-wal").find("secret") != std::string::npos ||
         folder::text_of(path).find("secret") != std::string::npos;
}

// The record of bob has two events, and shares its row of the inbox with another stream.
void write_secret(const stream_client& client) {
  const streams::record_ptr record = share(
      {.index = 2, .entity = "bob", .values = {repeated_text("secret"), repeated_text("public")}});
  REQUIRE(
      !client.begin_write({{confirmed_append(0, 0, {record}), events_after(1, 0)}}).get().failed());
}

void delete_secret(const stream_client& client) {
  REQUIRE(!client.write(confirmed_append(0, 2, {deletion(3, "bob", 1)})).failed());
}

// The events of "kept" are spread over the file, so a shrinking file moves their pages.
void write_megabytes(blocking_journal& plain) {
  for (std::uint64_t at = 0; at < 8; ++at) {
    REQUIRE(!plain.persist("gone", at, {repeated_text(std::string(1000, 'g'), 250)}).failed());
    REQUIRE(!plain.persist("kept", at, {repeated_text(std::to_string(at), 9000)}).failed());
  }
}

void check_kept_events(blocking_journal& plain) {
  const casty::event_page page = plain.load("kept", 0);
  REQUIRE(page.events.size() == 8);
  for (std::size_t at = 0; at < 8; ++at) {
    CHECK(text_of(page.events[at]) == text_of(repeated_text(std::to_string(at), 9000)));
  }
}

struct purged_file : stream_files {
  [[nodiscard]] bool loses_secret() const {
    return becomes_true([this] { return !has_secret(path); });
  }
  [[nodiscard]] std::uintmax_t log_bytes() const {
    return std::filesystem::file_size(path + "-wal");
  }
  [[nodiscard]] bool becomes_small() const {
    return becomes_true(
        [this] { return log_bytes() + std::filesystem::file_size(path) < 300'000; });
  }
  void make_file_of_earlier_release() {
    write_secret(described());
    execute("PRAGMA auto_vacuum = NONE; VACUUM");
  }
};

TEST_CASE_FIXTURE(purged_file,
                  "persistence/sqlite/file_purge: plain rows leave no copy in a page") {
  blocking_journal plain(journal(purges_soon));
  random_changes random(1);
  constexpr std::uint64_t count = 2000;
  const auto name_at = [](std::uint64_t at) { return std::to_string(at * 773 % count); };
  for (std::uint64_t at = 0; at < count; ++at) {
    const auto value = repeated_text(at % 4 == 0 ? "public" : "secret", 1 + random.below(60));
    plain.inner()->persist(std::to_string(at), 0, {value}, casty::ignored);
    plain.inner()->save_snapshot(std::to_string(at), {1, value}, 1, casty::ignored);
  }

  for (std::uint64_t at = 0; at < count; ++at) {
    if (at % 4 != 0) {
      plain.inner()->delete_to(name_at(at), 1, casty::ignored);
      plain.inner()->save_snapshot(name_at(at), {2, repeated_text("")}, 0, casty::ignored);
    }
  }

  CHECK(plain.read(0, count).events.size() == count / 4);
  REQUIRE(loses_secret());
  for (std::uint64_t at = 0; at < count; at += 40) {  // writes cached pages to the log again
    plain.inner()->delete_to(name_at(at), 1, casty::ignored);
    plain.inner()->save_snapshot(name_at(at), {2, repeated_text("")}, 2, casty::ignored);
  }
  CHECK(plain.snapshot("0").newest.has_value());
  CHECK(!has_secret(path));
}

TEST_CASE_FIXTURE(purged_file,
                  "persistence/sqlite/file_purge: a quiet stream loses deleted bytes") {
  const stream_client client = described(purges_soon);
  write_secret(client);
  REQUIRE(has_secret(path));

  SUBCASE("a part of a record") { delete_secret(client); }
  SUBCASE("a record") {
    REQUIRE(!client.write(confirmed_append(0, 2, {deletion(3, "bob", 2)})).failed());
  }
  SUBCASE("a copy") { REQUIRE(!client.write({streams::change_kind::erase, 0}).failed()); }

  CHECK(loses_secret());
  CHECK(client.load(1, "alice").events.size() == 1);
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: a replaced snapshot goes") {
  blocking_journal plain(journal(purges_soon));
  const stream_client client(system, plain.inner());
  REQUIRE(client.describe().id == 7);
  const auto replicate = [&client](std::uint64_t index, const char* text) {
    const streams::record_ptr record =
        share({streams::record_kind::snapshot, index, index, 1, "bob", {repeated_text(text)}});
    return client.write(confirmed_append(0, index - 1, {record}));
  };

  SUBCASE("plain") {
    REQUIRE(!plain.save("bob", {1, repeated_text("secret")}, 1).failed());
    REQUIRE(!plain.save("bob", {1, repeated_text("public")}, 1).failed());
  }
  SUBCASE("replicated") {
    REQUIRE(!replicate(1, "secret").failed());
    REQUIRE(!replicate(2, "public").failed());
  }

  CHECK(loses_secret());
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: a busy file is purged, too") {
  const stream_client client = described({.purge_delay = 20ms, .quiet_time = 1h});
  write_secret(client);

  delete_secret(client);

  std::uint64_t end = 1;
  CHECK(becomes_true(
      [&] { return !client.write(events_after(1, end++)).failed() && !has_secret(path); }));
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: a journal purges when it closes") {
  write_secret(described(purges_late));
  REQUIRE(has_secret(path));

  delete_secret(described(purges_late));

  CHECK(!has_secret(path));
  CHECK(described().load(0, "bob").events.size() == 1);
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: the next process makes the purge") {
  {
    blocking_journal plain(journal(purges_late));
    const stream_client client(system, plain.inner());
    REQUIRE(client.describe().id == 7);
    write_secret(client);
    delete_secret(client);
    REQUIRE(!plain.persist("carol", 0, {repeated_text("secret")}).failed());
    REQUIRE(!plain.delete_to("carol", 1).failed());
    std::filesystem::copy_file(path, files.file("killed"));
    std::filesystem::copy_file(path + "-wal", files.file("killed-wal"));
  }
  path = files.file("killed");
  REQUIRE(has_secret(path));

  const casty::journal opened = journal(purges_soon);

  CHECK(loses_secret());
}

TEST_CASE_FIXTURE(purged_file,
                  "persistence/sqlite/file_purge: a confirmation may follow a restart") {
  {
    const stream_client client = described();
    write_secret(client);
    streams::stream_change change = confirmed_append(0, 2, {deletion(3, "bob", 1)});
    change.confirmed.index = 2;
    REQUIRE(!client.write(change).failed());
    REQUIRE(client.read(0).records.size() == 2);  // moves the deletion to a chunk
  }
  const stream_client client = described(purges_soon);
  REQUIRE(!client.begin_backup(files.file("copy"), 9).get().failed());  // awaits a purge
  REQUIRE(has_secret(path));

  REQUIRE(!client.write({.previous = 3, .end = 3, .confirmed = {1, 3}}).failed());

  CHECK(loses_secret());
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: no work follows a purge") {
  write_secret(described());
  delete_secret(described());
  casty::sqlite::store opened(path, {}, nullptr, {.check_delay = 2h, .quiet_time = 0ms});
  const auto purge_at = opened.background_deadline();

  for (unsigned steps = 0; opened.has_background_work(false); ++steps) {
    REQUIRE(steps < 10);
    opened.work_in_background();
  }
  const auto check_at = opened.background_deadline();
  CHECK(check_at > purge_at.value() + 1h);
  const casty::sqlite::write_store write{"accounts", {{events_after(0, 3)}}};
  opened.prepare(write);
  opened.begin();
  REQUIRE(!opened.run(write).failed());
  opened.commit();

  CHECK(!has_secret(path));
  CHECK(opened.background_deadline() == check_at);
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: purges change no reply") {
  stream_limits limits = tiny_limits;
  limits.quiet_time = limits.step_time = 0ms;
  random_changes random(5);
  store_model model;

  for (unsigned round = 0; round < 4; ++round) {
    const stream_client client = described(limits);
    for (unsigned step = 0; step < 50; ++step) {
      REQUIRE(!client.begin_write(random.write(model)).get().failed());
    }
    check_whole_store(client, model);
  }
}

TEST_CASE_FIXTURE(purged_file,
                  "persistence/sqlite/file_purge: a cache plans no purge, but goes with the next") {
  (void)described();
  casty::sqlite::store opened(path, {}, nullptr, {.check_delay = 2h, .quiet_time = 0ms});
  const auto finish_work = [&opened] {
    for (unsigned steps = 0; opened.has_background_work(false); ++steps) {
      REQUIRE(steps < 20);
      opened.work_in_background();
    }
  };
  const auto save = [&opened](std::uint64_t index, const casty::stored_value& state) {
    const streams::record_ptr record =
        share({streams::record_kind::snapshot, index, index, 1, "bob", {state}});
    const casty::sqlite::write_store write{"accounts",
                                           {{confirmed_append(0, index - 1, {record})}}};
    opened.prepare(write);
    opened.begin();
    REQUIRE(!opened.run(write).failed());
    opened.commit();
  };
  const auto cache_of = [](const char* text) {
    casty::stored_value state = repeated_text(text);
    state.type = casty::stored_type({"casty.cache/0123456789abcdef/text", 1, "text"});
    return state;
  };
  finish_work();
  const auto check_at = opened.background_deadline();

  save(1, cache_of("secret"));
  save(2, cache_of("public"));
  CHECK(opened.background_deadline() == check_at);

  save(3, repeated_text("public"));  // like the snapshot of an erasure
  finish_work();
  CHECK(!has_secret(path));
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: a backup has no deleted bytes") {
  faulty_disk disk(1);
  const stream_client client(system, disk.open());
  REQUIRE(client.describe().id == 7);
  write_secret(client);
  delete_secret(client);
  SUBCASE("the source is purged") {}
  SUBCASE("the disk of the source is full") { disk.fill_up_at(1); }

  REQUIRE(client.begin_backup(path, 9).get().detail == "");

  CHECK(!has_secret(path));
  CHECK(described().load(0, "bob").first == 2);
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: a file shrinks after a deletion") {
  stream_limits limits = purges_soon;
  SUBCASE("a new file") { limits.rebuilt_bytes_max = 0; }
  SUBCASE("a file that is busy at its purge") {
    limits = {.purge_delay = 0ms, .quiet_time = 500ms};
  }
  SUBCASE("a file of an earlier release") { make_file_of_earlier_release(); }
  {
    blocking_journal plain(journal(limits));
    write_megabytes(plain);

    REQUIRE(!plain.delete_to("gone", 8).failed());

    CHECK(becomes_small());
    check_kept_events(plain);
  }
  CHECK(number("PRAGMA auto_vacuum") == 2);
  CHECK(!described().write(events_after(2, 0)).failed());
}

TEST_CASE_FIXTURE(purged_file,
                  "persistence/sqlite/file_purge: a large older file needs VACUUM once") {
  make_file_of_earlier_release();
  {
    blocking_journal plain(journal({.quiet_time = 0ms, .rebuilt_bytes_max = 0}));
    write_megabytes(plain);
    REQUIRE(!plain.delete_to("gone", 8).failed());
    REQUIRE(becomes_true([this] { return log_bytes() == 0; }));
    check_kept_events(plain);
  }
  REQUIRE(std::filesystem::file_size(path) > 2'000'000);

  execute("PRAGMA secure_delete = ON; PRAGMA auto_vacuum = INCREMENTAL; VACUUM");

  CHECK(std::filesystem::file_size(path) < 300'000);
  CHECK(number("PRAGMA auto_vacuum") == 2);
  CHECK(described().load(0, "bob").events.size() == 2);
}

TEST_CASE_FIXTURE(purged_file, "persistence/sqlite/file_purge: a file shrinks without its copies") {
  const stream_client client = described(purges_soon);
  REQUIRE(!client.write(events_after(0, 0, 100, 30'000)).failed());

  REQUIRE(!client.write({streams::change_kind::erase, 0}).failed());

  CHECK(becomes_small());
}

// The journals wait for their purges at the same time.
TEST_CASE(
    "persistence/sqlite/file_purge: a loss of power in a purge or a shrink keeps all events") {
  std::deque<faulty_disk> disks;
  std::deque<blocking_journal> journals;
  std::vector<std::uint64_t> ends;
  for (std::uint64_t seed = 1; seed <= 16; ++seed) {
    faulty_disk& disk = disks.emplace_back(seed);
    blocking_journal& plain = journals.emplace_back(disk.open());
    write_megabytes(plain);
    REQUIRE(!plain.delete_to("gone", 8).failed());
    check_kept_events(plain);  // follows the checkpoint of the deletion
    ends.push_back(disk.writes() + disk.syncs() + (7 * seed));
    disk.lose_power_at(7 * seed);
  }

  for (std::size_t at = 0; at < disks.size(); ++at) {
    faulty_disk& disk = disks[at];
    REQUIRE(becomes_true(
        [&] { return disk.writes() + disk.syncs() >= ends[at] || disk.image().size() < 300'000; }));
    journals.pop_front();
    disk.repair();

    blocking_journal plain(disk.open());
    check_kept_events(plain);
    CHECK(plain.load("gone", 0).events.empty());
  }
}

}  // namespace
