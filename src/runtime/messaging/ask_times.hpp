/// @file
/// Counts asks, and times a sample of them. Reading the clock for each one would be too slow.
#pragma once

#include <cstdint>

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// The shortest time between two timed asks of a worker, and between two of all other threads.
inline constexpr std::int64_t ask_timing_interval_ns = 10'000'000;

[[gnu::noinline]] void begin_timing(worker& worker, const ask_state* block) noexcept;
[[gnu::noinline]] void end_timing(worker& worker) noexcept;

/// An ask of an actor has ended, in any way. Called on the worker that keeps its timeout.
inline void note_end_of_ask(worker& worker, const ask_state* block) noexcept {
  if (block == worker.stats.timed_ask) [[unlikely]] {
    end_timing(worker);
  }
}

void note_future(system_services& system, const ask_state* block, std::int64_t now) noexcept;
[[gnu::noinline]] void end_timing_of_future(const ask_state* block) noexcept;
/// The request of a future has got its reply, or has failed, or the future has expired.
inline void note_end_of_future(const ask_state* block) noexcept {
  if (block->home->timed_future.load(std::memory_order_relaxed) == block) [[unlikely]] {
    end_timing_of_future(block);
  }
}

}  // namespace casty::detail
