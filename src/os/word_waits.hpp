/// @file
/// Lets a thread sleep until another one changes a word of memory.
#pragma once

#include <chrono>
#include <cstdint>

namespace casty::os {

/// Returns true as soon as `word` differs from `value`, or false at the deadline.
///
/// @param deadline  Since the epoch of the steady clock; `max()` for none.
bool wait_for_change(const std::uint32_t& word, std::uint32_t value,
                     std::chrono::nanoseconds deadline) noexcept;

/// Comes after the change. It uses only the address, so a waiter may have destroyed the word.
void wake_waiters(const std::uint32_t& word) noexcept;

}  // namespace casty::os
