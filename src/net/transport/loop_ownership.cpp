#include "net/transport/loop_ownership.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace casty::net {

namespace {

// The owner takes the loop if no guest has come for so long.
constexpr std::chrono::microseconds poll_interval{2000};
// The same, if the owner has just given the loop to a guest that wanted it, and may be gone by now.
constexpr std::chrono::microseconds poll_interval_short{200};
// The interval doubles while guests keep coming, because each check may take a core from them.
constexpr std::chrono::microseconds poll_interval_long{8000};

}  // namespace

bool loop_ownership::try_take_as_guest() noexcept {
  std::uint32_t free = unowned;
  return state_.compare_exchange_strong(free, visited, std::memory_order_seq_cst,
                                        std::memory_order_relaxed);
}

// A guest increments `sleeping_guests_`, then reads `state_` and `is_interrupted`. A thread that
// changes one of them reads `sleeping_guests_` afterwards. So at least one of them sees the other.
void loop_ownership::wait_for_owner(std::chrono::steady_clock::time_point deadline,
                                    const std::atomic<bool>& is_interrupted) noexcept {
  std::unique_lock lock(mutex_);
  sleeping_guests_.fetch_add(1, std::memory_order_seq_cst);
  changed_for_guests_.wait_until(lock, deadline, [&] {
    return state_.load(std::memory_order_seq_cst) != owned ||
           is_interrupted.load(std::memory_order_seq_cst);
  });
  sleeping_guests_.fetch_sub(1, std::memory_order_relaxed);
}

void loop_ownership::wake_guests() noexcept {
  if (sleeping_guests_.load(std::memory_order_seq_cst) != 0) {
    const std::lock_guard lock(mutex_);
    changed_for_guests_.notify_all();
  }
}

// The owner sets `sleeps_`, then reads `state_`. A guest changes `state_`, then reads `sleeps_`. So
// at least one of them sees the other.
void loop_ownership::give_back(bool counts_as_visit) noexcept {
  visits_.fetch_add(counts_as_visit ? 1 : 0, std::memory_order_relaxed);
  state_.store(unowned, std::memory_order_seq_cst);
  if (sleeps_.load(std::memory_order_seq_cst)) {
    const std::lock_guard lock(mutex_);
    sleeps_.store(false, std::memory_order_relaxed);
    changed_.notify_one();
  }
}

bool loop_ownership::take_as_owner() {
  std::unique_lock lock(mutex_);
  std::chrono::microseconds interval = is_wanted() ? poll_interval_short : poll_interval;
  for (std::uint32_t seen = visits_.load(std::memory_order_relaxed);;) {
    const std::chrono::microseconds pause = std::exchange(interval, poll_interval);
    changed_.wait_for(lock, pause, [this] { return has_ended_; });
    if (has_ended_) {
      return false;
    }
    const std::uint32_t visits = visits_.load(std::memory_order_relaxed);
    if (visits != seen) {
      if (visits - seen > 1) {  // a single visit may be the one that has woken the owner
        interval = std::clamp(2 * pause, poll_interval, poll_interval_long);
      }
      seen = visits;
      continue;
    }
    // Cleared before the owner takes the loop: a guest that wants the loop afterwards is not
    // forgotten.
    is_wanted_.store(false, std::memory_order_relaxed);
    std::uint32_t free = unowned;
    if (state_.compare_exchange_strong(free, owned, std::memory_order_seq_cst)) {
      return true;
    }
    sleeps_.store(true, std::memory_order_seq_cst);
    if (state_.load(std::memory_order_seq_cst) == visited) {
      changed_.wait(lock,
                    [this] { return has_ended_ || !sleeps_.load(std::memory_order_relaxed); });
    }
    sleeps_.store(false, std::memory_order_relaxed);
  }
}

void loop_ownership::give_back_as_owner() noexcept {
  state_.store(unowned, std::memory_order_seq_cst);
  wake_guests();
}

void loop_ownership::end() noexcept {
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  changed_.notify_one();
}

}  // namespace casty::net
