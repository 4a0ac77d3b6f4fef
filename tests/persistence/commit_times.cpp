#include "persistence/commit_times.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "casty/testkit/test_system.hpp"
#include "persistence/sqlite/database.hpp"
#include "persistence/streams/record_codec.hpp"
#include "support/folder.hpp"
#include "support/timed_events.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::detail::seconds_of;
using casty::detail::time_at;
using casty::testkit::blocking_journal;
using support::event_seconds;
using support::events_at;

struct Ring {};
struct Rung {
  int strokes = 0;
};

// One event has no time, and an entity writes two more in virtual time.
template <class Handler>
void project_rings(Handler handler) {
  const casty::journal journal = casty::in_memory_journal();
  journal->persist("bell", 0, {casty::stored_value::of(Rung{})}, casty::ignored);
  casty::testkit::test_system system(1);
  const auto bell = system.spawn(behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "bell",
      .journal = journal,
      .initial_state = 0,
      .on_event = casty::on_event<Rung>([](int count, Rung /*event*/) { return count + 1; }),
      .on_command =
          casty::on_command<Ring>([](Ring /*m*/) { return behaviors::persisted(Rung{}); })}));
  for (const std::int64_t each : {1'800'000'060'999, 1'800'000'000'000}) {
    system.set_wall_time(casty::duration::milliseconds(each));
    bell.tell(Ring{});
    system.drain();
  }
  system.spawn(
      behaviors::project(casty::projection{.journal = journal,
                                           .offset = [] { return std::uint64_t{0}; },
                                           .on_event = casty::on_positioned_event<Rung>(handler)}));
  system.drain();
}

TEST_CASE("persistence/commit_times: each form of a handler gets the times of the wall clock") {
  event_seconds seen;

  SUBCASE("a function") {
    project_rings([&seen](const casty::timed_position& place, Rung /*event*/) {
      seen.push_back(seconds_of(place.time));
      CHECK(place.sequence == seen.size());
    });
  }
  SUBCASE("a coroutine") {
    project_rings([&seen](casty::timed_position place, Rung /*event*/) -> casty::task<void> {
      seen.push_back(seconds_of(place.time));
      co_return;
    });
  }
  SUBCASE("each") {
    project_rings(behaviors::each<Rung>([&seen](const casty::timed_position& place, auto /*e*/) {
      seen.push_back(seconds_of(place.time));
    }));
  }

  CHECK(seen == event_seconds{0, 1'800'000'060, 1'800'000'000});
}

TEST_CASE("persistence/commit_times: the structured bindings of earlier releases still work") {
  casty::stored_value value{casty::stored_type::of<int>(), {}};
  std::string names;

  auto& [type, bytes] = value;
  bytes.resize(4);
  const auto [copied_type, copied_bytes] = value;
  project_rings(behaviors::each<Rung>([&names](const auto& place, auto /*event*/) {
    const auto& [position, entity, sequence] = place;
    names += entity;
  }));

  static_assert(std::is_same_v<decltype(bytes), std::vector<std::byte>>);
  static_assert(std::is_same_v<decltype(copied_type), const casty::stored_type>);
  const std::size_t copied = copied_bytes.size();
  CHECK(copied == 4);
  CHECK(names == "bellbellbell");
}

TEST_CASE("persistence/commit_times: journals in memory and in files keep the times") {
  const support::folder files;
  for (const casty::journal& each :
       {casty::in_memory_journal(), casty::sqlite_journal(files.file("events"))}) {
    blocking_journal journal(each);
    support::check_kept_times(journal);
  }
}

TEST_CASE("persistence/commit_times: an older file gets the column, and its events get no time") {
  const support::folder files;
  const std::string path = files.file("events");
  REQUIRE(blocking_journal(casty::sqlite_journal(path)).persist("a", 0, events_at({7})).detail ==
          "");
  casty::sqlite::database(path, nullptr).execute("ALTER TABLE events DROP COLUMN committed_at");

  blocking_journal journal(casty::sqlite_journal(path));

  CHECK(support::stored_seconds(journal, "a") == event_seconds{0});
  support::check_kept_times(journal);
}

TEST_CASE("persistence/commit_times: a stream record keeps a time, or else makes it unknown") {
  constexpr std::int64_t year_2020 = 1'577'836'800;
  const auto round_trip = [](std::int64_t seconds) {
    casty::wire::byte_buffer bytes;
    casty::streams::record_encoder().append(bytes,
                                            {.index = 2, .values = events_at({seconds, seconds})});
    casty::wire::byte_reader input(bytes.view());
    const casty::streams::record_ptr record = casty::streams::record_decoder().read(input);
    CHECK(record->keep == 0);
    return support::seconds_in(record->values);
  };

  for (const std::int64_t each : {year_2020 + 1, year_2020 + UINT32_MAX}) {
    CHECK(round_trip(each) == event_seconds{each, each});
  }
  for (const std::int64_t each : {std::int64_t{0}, year_2020 - 1, year_2020 + UINT32_MAX + 2}) {
    CHECK(round_trip(each) == event_seconds{0, 0});
  }
  CHECK(casty::streams::kind_fields::encode({.values = events_at({year_2020 + 7})}) == 7);
}

TEST_CASE("persistence/commit_times: a time is printed in UTC, and an impossible one as null") {
  CHECK(casty::detail::time_json(time_at(1'767'225'661)) == R"("2026-01-01T00:01:01Z")");
  for (const std::int64_t each : event_seconds{INT64_MIN, 0, INT64_MAX}) {
    CHECK(casty::detail::time_json(time_at(each)) == "null");
  }
}

}  // namespace
