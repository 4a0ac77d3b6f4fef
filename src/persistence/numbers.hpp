/// @file
/// Limits of the sequence numbers of events.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

inline constexpr std::uint64_t number_max = INT64_MAX;  // the greatest number that databases store

// Converts a number for a database. Greater numbers than it can store become the greatest one, and
// do not wrap; there are no events beyond it.
[[nodiscard]] constexpr std::int64_t stored_bound(std::uint64_t number) noexcept {
  return static_cast<std::int64_t>(std::min(number, number_max));
}

// The error of an append after event `previous`, which is not the last event.
[[nodiscard]] inline journal_status conflict_after(std::uint64_t previous,
                                                   const std::string& reason) {
  return {errc::conflict, "event " + std::to_string(previous + (previous == UINT64_MAX ? 0 : 1)) +
                              " cannot be appended, " + reason};
}

// The error of a writer that a later one has replaced.
[[nodiscard]] inline journal_status replaced_writer(const journal_writer& writer) {
  return {errc::conflict, "another node owns " + writer.group + " now; epoch " +
                              std::to_string(writer.epoch) + " may not write any more"};
}

[[nodiscard]] inline journal_status no_such_snapshot(std::uint64_t sequence) {
  return {errc::bad_argument, "a snapshot after event " + std::to_string(sequence) +
                                  " is not possible: event numbers end at " +
                                  std::to_string(number_max)};
}

}  // namespace casty::detail
