#include "persistence/sqlite/file_journal.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/stream_conformance.hpp"
#include "support/stream_files.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::errc;
using namespace support;

TEST_CASE("persistence/sqlite/file_journal: the store passes the conformance suite") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    stream_files file;
    const auto limits = seed % 4 == 0 ? casty::sqlite::stream_limits() : tiny_limits;
    check_conformance(seed, 150, 50, [&] { return file.open(limits); });
  }
}

TEST_CASE("persistence/sqlite/file_journal: the store conforms while its index lags") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    stream_files file;
    casty::sqlite::stream_limits limits = tiny_limits;
    limits.stream_weight = 1'000 * (seed % 3);
    limits.lag_weight = 2'000 * seed;
    check_conformance(random_changes::mostly_events + seed, 150, 30,
                      [&] { return file.open(limits); });
  }
}

TEST_CASE("persistence/sqlite/file_journal: the store conforms if it is reopened after each step") {
  stream_files file;
  unsigned openings = 0;
  check_conformance(100, 80, 1, [&] {
    return file.open(++openings % 8 == 0 ? casty::sqlite::stream_limits() : tiny_limits);
  });
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_journal: each type has one store") {
  const auto open_with_five_shards = [this](const casty::journal& opened) {
    return stream_client(system, opened, "accounts", 5);
  };
  {
    const casty::journal opened = journal();
    (void)open_with_five_shards(opened);  // without describe, the number is not stored
    std::optional<stream_client> accounts(std::in_place, system, opened);
    const stream_client orders(system, opened, "orders");
    CHECK(accounts->describe(1).id == 1);
    CHECK(orders.describe(2).id == 2);
    REQUIRE(!accounts->write(events_after(0, 0)).failed());

    CHECK(orders.read(0).records.empty());
    CHECK_THROWS_WITH_AS(stream_client(system, opened), doctest::Contains("for a running node"),
                         casty::error);
    accounts.reset();
    CHECK_THROWS_AS(open_with_five_shards(opened), casty::error);
  }
  CHECK_THROWS_WITH_AS(open_with_five_shards(journal()),
                       doctest::Contains("in 4 shards, but num_shards is 5"), casty::error);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_journal: waits_for_disk sets the medium") {
  const auto medium_of = [](const casty::journal& opened) {
    return casty::detail::journal_access::streams_of(opened)->medium();
  };
  CHECK(medium_of(casty::sqlite_journal(path)) == streams::store_medium::file);
  CHECK(medium_of(journal()) == streams::store_medium::unsynced_file);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_journal: plain events are kept apart") {
  casty::testkit::blocking_journal plain(journal());
  REQUIRE(!plain.persist("bob", 0, {casty::stored_value::of(1)}).failed());
  const stream_client client(system, plain.inner());
  CHECK(client.write(events_after(0, 0)).failure == errc::bad_argument);
  CHECK(client.describe(0).status.failure == errc::bad_argument);
  REQUIRE(client.describe().id == 7);

  REQUIRE(!client.write(events_after(0, 0)).failed());

  CHECK(client.load(0, "bob").status.failure == errc::conflict);
  CHECK(client.load(0, "alice").last == 1);
  CHECK(plain.entities("", 10).entities == std::vector<std::string>{"bob"});
  CHECK(plain.read(0, 10).events.size() == 1);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_journal: erased rows are deleted") {
  {
    const stream_client client = described();
    REQUIRE(!client.write(events_after(0, 0, 400)).failed());

    REQUIRE(!client.write({streams::change_kind::erase, 0}).failed());
    CHECK(client.describe().copies.empty());
  }

  CHECK(rows("stream_chunks") + rows("stream_entities") + rows("stream_runs") == 0);
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_journal: failures keep the reply order") {
  (void)described().write(events_after(1, 0, 400));
  execute("UPDATE stream_chunks SET checksum = 1");
  const stream_client client = described();
  std::vector<errc> replies;
  const auto note = [&replies](const casty::journal_status& status) {
    replies.push_back(status.failure);
    return casty::behaviors::same;
  };
  const auto receiver = system.spawn(
      casty::behaviors::receive<casty::protocol<casty::journal_status, casty::event_page>>(
          note, [note](const casty::event_page& page) { return note(page.status); }));

  std::vector<errc> expected;
  for (std::uint64_t index = 0; index < 30; ++index) {
    client.store().write({{events_after(0, index)}}, receiver);
    client.store().load(1, "alice", 0, 10, receiver);
    client.store().write({{events_after(0, index)}}, receiver);
    expected.insert(expected.end(), {errc{}, errc::corrupt, errc::conflict});
  }

  CHECK(client.load(0, "alice").events.size() == 30);
  system.drain();
  CHECK(replies == expected);
}

TEST_CASE("persistence/sqlite/file_journal: the store conforms while it indexes in steps") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    stream_files file;
    casty::sqlite::stream_limits limits = with_least_steps();
    limits.check_delay = limits.check_interval = {};
    limits.stream_weight = 1'000 * (seed % 3);
    check_conformance(seed, 150, 30, [&] { return file.open(limits); });
  }
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite/file_journal: only a step ends a load early") {
  casty::testkit::blocking_journal plain(journal(with_least_steps()));
  const stream_client client(system, plain.inner());
  REQUIRE(client.describe().id == 7);
  REQUIRE(!client.write(events_after(0, 0, 5)).failed());
  REQUIRE(!plain.persist("bob", 0, std::vector(5, casty::stored_value::of(1))).failed());
  auto& file = dynamic_cast<casty::detail::stepping_journal&>(*plain.inner());
  const auto check_step = [&](const auto& call) {
    const casty::event_page page = client.begin<casty::event_page>(call).get();
    CHECK(page.first == 3);
    CHECK(page.events.size() == 1);
    CHECK(page.last == 5);
  };

  check_step([&](auto done) { file.load_step("bob", 2, 10, std::move(done)); });
  check_step([&](auto done) { client.store().load_step(0, "alice", 2, 10, std::move(done)); });

  CHECK(plain.load("bob", 2).events.size() == 3);
  CHECK(client.load(0, "alice", 2).events.size() == 3);
  CHECK(client.store().usual_read_time() > casty::duration());
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite/file_journal: only loads wait for the check of an index") {
  REQUIRE(!described().write(events_in_turn(0, 0, 40, 40)).failed());
  REQUIRE(described().entities(0).entities.size() == 40);
  const stream_client client = described(with_least_steps({.check_delay = std::chrono::hours(1)}));
  REQUIRE(client.store().use_steps());

  std::uint64_t steps = 0;
  for (; streams::is_unfinished(client.load(0, "7").status); ++steps) {
    REQUIRE(!client.write(events_after(1, steps)).failed());
    const streams::stream_page page = client.read(0, steps);
    CHECK(page.end == steps + 1);
    CHECK(page.is_last == (page.end == 40));
  }

  CHECK(steps == 40);
  CHECK(client.load(0, "8").events.size() == 1);
}

}  // namespace
