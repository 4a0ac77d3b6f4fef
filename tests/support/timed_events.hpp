/// @file
/// The law that each of casty's journals returns the times that it was given.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/commit_times.hpp"
#include "testkit/blocking_journal.hpp"

namespace support {

/// Since 1970; 0 is unknown.
using event_seconds = std::vector<std::int64_t>;

[[nodiscard]] inline std::vector<casty::stored_value> events_at(const event_seconds& times) {
  std::vector<casty::stored_value> events;
  for (const std::int64_t each : times) {
    events.push_back(casty::stored_value::of(1));
    events.back().time = casty::detail::time_at(each);
  }
  return events;
}

[[nodiscard]] inline event_seconds seconds_in(const std::vector<casty::stored_value>& events) {
  event_seconds times;
  for (const casty::stored_value& each : events) {
    times.push_back(casty::detail::seconds_of(each.time));
  }
  return times;
}

/// Also checks that `load` and `read` agree.
[[nodiscard]] inline event_seconds stored_seconds(casty::testkit::blocking_journal& journal,
                                                  const std::string& entity) {
  std::vector<casty::stored_value> read;
  for (const casty::positioned_event& each : journal.read(0, 1000).events) {
    if (each.entity == entity) {
      read.push_back(each.event);
    }
  }
  CHECK(seconds_in(read) == seconds_in(journal.load(entity, 0).events));
  return seconds_in(read);
}

/// The clock goes back, one time is unknown, and one needs more than 32 bits.
inline void check_kept_times(casty::testkit::blocking_journal& journal) {
  const event_seconds times{1'800'000'001, 1'800'000'000, 0, 5'000'000'000};

  CHECK(journal.persist("timed", 0, events_at(times)).detail == "");

  CHECK(stored_seconds(journal, "timed") == times);
  CHECK(journal.delete_to("timed", 2).detail == "");
  CHECK(stored_seconds(journal, "timed") == event_seconds{0, 5'000'000'000});
}

}  // namespace support
