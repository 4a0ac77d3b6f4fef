/// @file
/// Converts a `commit_time` to the forms in which casty stores and prints it.
#pragma once

#include <chrono>
#include <cstdint>
#include <span>
#include <string>

#include "casty/persistence/journal.hpp"
#include "core/utc_time.hpp"

namespace casty::detail {

/// Takes seconds since 1970. The time is unknown for 0, and for each number that is not a time of
/// the years 1970 to 9999, because no checksum covers the column of times in a table.
[[nodiscard]] constexpr commit_time time_at(std::int64_t seconds) noexcept {
  constexpr std::int64_t year_10000 = 253'402'300'800;
  if (seconds <= 0 || seconds >= year_10000) {
    return std::nullopt;
  }
  return std::chrono::sys_seconds(std::chrono::seconds(seconds));
}

/// The reverse of `time_at`.
[[nodiscard]] constexpr std::int64_t seconds_of(commit_time time) noexcept {
  const std::int64_t seconds = time ? time->time_since_epoch().count() : 0;
  return time_at(seconds) ? seconds : 0;
}

inline void set_time(std::span<stored_value> events, commit_time time) noexcept {
  for (stored_value& each : events) {
    each.time = time;
  }
}

/// A JSON string in the form of RFC 3339, such as "2027-01-03T02:18:53Z", or null.
[[nodiscard]] inline std::string time_json(commit_time time) {
  const std::string text = seconds_of(time) == 0 ? "" : utc_text(seconds_of(time));
  return text.empty() ? "null" : '"' + text + '"';
}

}  // namespace casty::detail
