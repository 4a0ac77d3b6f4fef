#include "persistence/streams/memory_streams.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/memory_journal.hpp"
#include "support/stream_conformance.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::errc;
using namespace support;

struct in_memory {
  casty::actor_system system{{.workers = 1}};
  casty::journal journal = casty::in_memory_journal();
};

TEST_CASE("persistence/streams/memory_streams: the store passes the conformance suite") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    in_memory kept;
    check_conformance(seed, 150, 20, [&] { return stream_client(kept.system, kept.journal); });
  }
}

TEST_CASE_FIXTURE(in_memory, "persistence/streams/memory_streams: each user gets its own store") {
  std::optional<stream_client> first(std::in_place, system, journal);
  const stream_client second(system, journal);
  CHECK(first->describe(1).id == 1);
  CHECK(second.describe(2).id == 2);

  first.reset();

  CHECK_THROWS_WITH_AS(stream_client(system, journal, "accounts", 5),
                       doctest::Contains("in 4 shards, but num_shards is 5"), casty::error);
  CHECK(stream_client(system, journal, "orders").describe(3).id == 3);
  CHECK(stream_client(system, journal).describe(4).id == 1);
  CHECK(casty::detail::streams_in_memory(journal).stores("accounts").size() == 2);
  CHECK(casty::detail::streams_in_memory(journal).medium() == streams::store_medium::memory);
}

TEST_CASE_FIXTURE(in_memory, "persistence/streams/memory_streams: compaction frees large records") {
  const stream_client client(system, journal);
  REQUIRE(client.describe().id == 7);
  std::vector<std::weak_ptr<const streams::stream_record>> written;
  for (std::uint64_t index = 1; index <= 3; ++index) {
    const auto record = one_event(index, "alice", index, 5000);
    written.push_back(record);
    REQUIRE(!client.write(confirmed_append(0, index - 1, {record})).failed());
  }

  REQUIRE(!client.write(confirmed_append(0, 3, {deletion(4, "alice", 2)})).failed());

  CHECK(written[0].expired());
  CHECK(written[1].expired());
  CHECK(!written[2].expired());
}

TEST_CASE_FIXTURE(in_memory, "persistence/streams/memory_streams: invalid requests are refused") {
  const stream_client client(system, journal);
  const auto record = one_event(1, "alice", 1);
  CHECK(client.write(confirmed_append(0, 0, {record})).failure == errc::bad_argument);
  CHECK(client.describe(0).status.failure == errc::bad_argument);
  REQUIRE(client.describe().id == 7);

  CHECK(client.write(confirmed_append(4, 0, {record})).failure == errc::bad_argument);
  CHECK(client.write(confirmed_append(0, 0, {record, record})).failure == errc::bad_argument);
  CHECK(client.write(confirmed_append(0, 0, {share({.index = 1})})).failure == errc::bad_argument);
  CHECK(client.begin_backup("copy", 8).get().failure == errc::bad_argument);
  CHECK(client.describe().copies.empty());
}

TEST_CASE_FIXTURE(in_memory,
                  "persistence/streams/memory_streams: an entity with plain events cannot load") {
  casty::testkit::blocking_journal plain(journal);
  REQUIRE(!plain.persist("alice", 0, {casty::stored_value::of(1)}).failed());
  const stream_client client(system, journal);
  REQUIRE(client.describe().id == 7);

  CHECK(client.load(0, "alice").status.failure == errc::conflict);
  CHECK(!client.load(0, "bob").status.failed());
}

}  // namespace
