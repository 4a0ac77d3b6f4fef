#include "runtime/memory/trim.hpp"

#include <mutex>

#include "core/fork_locks.hpp"

namespace casty::detail {

namespace {

// The current pass, or the last one. Any idle worker continues it. A worker that finds work leaves
// the rest of the pass to others.
struct trim_pass {
  brief_lock guard;
  std::uint64_t number = 0;
  bool is_in_progress = false;
  std::int64_t looked_at = -memory_is_kept_ns;  // the start of the pass
  std::int64_t worked_at = 0;                   // the last piece of the pass
  trim_counts counts;
};

constinit trim_pass shared_pass;

[[gnu::constructor]] void hold_trim_during_fork() { hold_during_fork(shared_pass.guard); }

// Clocks of systems may differ. A time far behind or ahead of `now` is not recent.
[[nodiscard]] bool is_recent(std::int64_t then, std::int64_t now) noexcept {
  return now - then < memory_is_kept_ns && then - now < memory_is_kept_ns;
}

[[nodiscard]] trim_result outcome_of(const trim_counts& counts) noexcept {
  // Memory that is in use now may be idle in the next pass.
  if (counts.released != 0 || counts.in_use) {
    return trim_result::again;
  }
  return counts.in_vain ? trim_result::in_vain : trim_result::over;
}

}  // namespace

trim_result trim_some(trim_state& state, std::int64_t now) noexcept {
  state.has_begun = false;
  const std::unique_lock lock(shared_pass.guard, std::try_to_lock);
  if (!lock.owns_lock()) {
    state = {};  // another thread works on the pass
    return trim_result::later;
  }
  // An old pass is given up, because its counts are outdated.
  shared_pass.is_in_progress = shared_pass.is_in_progress && is_recent(shared_pass.worked_at, now);
  shared_pass.worked_at = now;
  // The thread is new to the pass, or the pass is over.
  if (state.pass != shared_pass.number || !shared_pass.is_in_progress) {
    return_own_blocks();
    return_own_cells();
    if (!shared_pass.is_in_progress) {
      if (is_recent(shared_pass.looked_at, now)) {
        state = {};
        return trim_result::later;
      }
      ++shared_pass.number;
      shared_pass.looked_at = now;
      state.has_begun = true;
      shared_pass.counts = {};
      count_idle_blocks(shared_pass.counts);
      count_idle_cells(shared_pass.counts);
    }
    state.pass = shared_pass.number;
  }
  shared_pass.counts.handled = 0;
  shared_pass.is_in_progress =
      release_idle_blocks(shared_pass.counts) || release_idle_cells(shared_pass.counts);
  state.handled = shared_pass.counts.handled;
  if (shared_pass.is_in_progress) {
    return trim_result::in_progress;
  }
  state.pass = 0;
  return outcome_of(shared_pass.counts);
}

}  // namespace casty::detail
