/// @file
/// Counts the asks of threads that a node completes before it leaves its cluster: those that began
/// before the termination hooks ended. Later ones do not count, so the number only falls then.
#pragma once

#include <atomic>
#include <cstdint>

#include "casty/core/detail/ask_state.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

/// In the `flags` of a future, which is never sent as an envelope. Constant once the ask is open.
inline constexpr std::uint8_t counted_request_flag = 64;

[[nodiscard]] inline bool is_counted_request(const ask_state* block) noexcept {
  return block->of_thread && (block->head.flags & counted_request_flag) != 0;
}

inline void count_request(const system_services& system, ask_state* block) noexcept {
  if (!system.has_run_hooks.load(std::memory_order_relaxed)) {
    block->head.flags = counted_request_flag;
    block->home->open_requests.fetch_add(1, std::memory_order_relaxed);
  }
}

/// Call it once: when the future gets its result, or is released without one.
inline void end_request_of(worker_inbox& home, bool is_counted) noexcept {
  if (is_counted) {
    home.open_requests.fetch_sub(1, std::memory_order_relaxed);
  }
}

[[nodiscard]] inline bool has_open_requests(const system_services& system) noexcept {
  return system.first_inbox->open_requests.load(std::memory_order_relaxed) != 0;
}

}  // namespace casty::detail
