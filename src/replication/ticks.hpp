/// @file
/// The rules of replication measure time in ticks. So a process that was paused does not blame its
/// peers.
#pragma once

#include <cstdint>

#include "casty/core/duration.hpp"

namespace casty::replication {

inline constexpr duration tick_interval = duration::milliseconds(100);

/// Rounds up.
[[nodiscard]] constexpr std::uint64_t ticks_in(duration span) noexcept {
  const std::int64_t whole = span.count() / tick_interval.count();
  return static_cast<std::uint64_t>(whole) + (span.count() % tick_interval.count() == 0 ? 0 : 1);
}

}  // namespace casty::replication
