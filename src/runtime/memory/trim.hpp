/// @file
/// Returns idle memory to the operating system, in passes that consist of pieces.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "runtime/memory/depot.hpp"

namespace casty::detail {

// Idle memory is kept for this time at first, because the next peak may need it. Also the shortest
// time between two passes.
inline constexpr std::int64_t memory_is_kept_ns = 1'000'000'000;
// Bytes that each depot keeps for the next peak.
inline constexpr std::size_t reserve_bytes = 1024 * 1024;
// A piece ends after this number of things. It takes 0.2 ms if they are scattered over memory.
inline constexpr unsigned trim_piece_end = 1024;
// The most things in a piece, including the whole group that ends it.
inline constexpr unsigned trim_piece_max = 4096;

// The counts of a pass.
struct trim_counts {
  unsigned handled = 0;      // things in this piece
  std::size_t released = 0;  // things in the whole pass
  bool in_use = false;       // there is more than the reserve, but it was needed recently
  bool in_vain = false;      // there were idle things
};

// The part of a pass that concerns one depot. One thread at a time.
template <class Traits>
class trim_threshold {
 public:
  // Begins the pass. All things that have been idle since the last call are to go, except for a
  // reserve.
  void consider(depot<Traits>& shared, std::size_t thing_bytes, trim_counts& counts) noexcept {
    reserve_ = reserve_bytes / thing_bytes;
    left_ = beyond_reserve(shared.take_least());
    counts.in_use = counts.in_use || (left_ == 0 && shared.held() > reserve_);
    counts.in_vain = counts.in_vain || left_ != 0;
  }
  // Continues the pass. False if this depot is done, true if the piece is full.
  [[nodiscard]] bool continue_trim(depot<Traits>& shared, trim_counts& counts) noexcept {
    static_assert(trim_piece_end + Traits::group_max <= trim_piece_max);
    while (is_left(shared, counts)) {
      if (counts.handled >= trim_piece_end) {
        return true;
      }
      std::size_t released = 0;
      const unsigned handled = shared.release_whole(released);
      counts.handled += handled;
      counts.released += released;
      left_ = handled == 0 ? 0 : left_ - std::min(left_, released);
    }
    return false;
  }

 private:
  [[nodiscard]] std::size_t beyond_reserve(std::size_t things) const noexcept {
    return things > reserve_ ? things - reserve_ : 0;
  }
  // Things that threads have needed since the pass began are not idle any more.
  [[nodiscard]] bool is_left(const depot<Traits>& shared, trim_counts& counts) noexcept {
    const std::size_t idle = beyond_reserve(shared.least());
    if (idle < left_) {
      left_ = idle;
      counts.in_use = true;
    }
    return left_ != 0;
  }

  std::size_t reserve_ = 0;  // things that are kept
  std::size_t left_ = 0;     // things that are still to go
};

enum class trim_result : std::uint8_t {
  in_progress,  // another piece is due
  again,        // another pass, after a pause, may release more
  later,        // another thread works on the pass, or the last pass began recently
  in_vain,      // there are idle things, but none could go
  over,         // the depots hold no more than their reserves
};

// The state of one thread in the passes.
struct trim_state {
  std::uint64_t pass = 0;  // the pass that the thread takes part in; 0: none
  unsigned handled = 0;    // things in its last piece
  bool has_begun = false;  // the last piece began a pass, which counts all memory used before
};

/// Runs one piece of a pass that all threads share. The thread returns its own free memory to the
/// depots. Memory that has been idle in the depots since the last pass returns to the operating
/// system, except for a reserve. Begins a new pass if none is in progress and the last one did not
/// begin recently.
[[nodiscard]] trim_result trim_some(trim_state& state, std::int64_t now) noexcept;

// The parts of `trim_some`. One thread at a time.
void return_own_blocks() noexcept;
void return_own_cells(unsigned count_min = 0) noexcept;  // unless the thread has fewer
void count_idle_blocks(trim_counts& counts) noexcept;
void count_idle_cells(trim_counts& counts) noexcept;
[[nodiscard]] bool release_idle_blocks(trim_counts& counts) noexcept;
[[nodiscard]] bool release_idle_cells(trim_counts& counts) noexcept;

}  // namespace casty::detail
