/// @file
/// Returns all unused memory to the operating system, like workers that have been idle for some
/// time.
#pragma once

#include <atomic>
#include <cstdint>

#include "runtime/memory/trim.hpp"

namespace support {

/// A clock that jumps far ahead at each call, so that all memory counts as unused for a long time.
inline std::int64_t after_a_while() {
  static std::atomic<std::int64_t> now{std::int64_t{1} << 60};
  return now += casty::detail::memory_is_kept_ns;
}

/// Performs one complete pass, in several steps, and returns its result.
inline casty::detail::trim_result release_once() {
  const std::int64_t now = after_a_while();
  casty::detail::trim_state mine;
  auto done = casty::detail::trim_result::in_progress;
  while (done == casty::detail::trim_result::in_progress) {
    done = casty::detail::trim_some(mine, now);
  }
  return done;
}

inline void release_all() {
  using casty::detail::trim_result;
  trim_result done = trim_result::again;
  for (int attempt = 0; attempt < 10 && (done == trim_result::again || done == trim_result::later);
       ++attempt) {
    done = release_once();
  }
}

}  // namespace support
