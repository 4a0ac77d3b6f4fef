#include "runtime/messaging/worker_backlog.hpp"

#include <algorithm>

namespace casty::detail {

bool worker_backlog::is_measuring(duration now) const noexcept {
  const std::int64_t long_lap_at_ns = long_lap_at_ns_.load(std::memory_order_relaxed);
  return long_lap_at_ns != never && now.count() - long_lap_at_ns <= horizon_.count();
}

void worker_backlog::note_mailbox(std::uint64_t old_size, std::uint64_t new_size) noexcept {
  asks_.fetch_add(static_cast<std::int64_t>(new_size - old_size), std::memory_order_relaxed);
  if ((old_size == 0) != (new_size == 0)) {
    entities_.fetch_add(old_size == 0 ? 1 : -1, std::memory_order_relaxed);
  }
}

void worker_backlog::note_taken(duration now, duration lap) noexcept {
  const bool is_lap_long = lap >= meter_.evidence_min();
  if (!is_lap_long && !is_measuring(now)) [[likely]] {
    return;
  }
  const std::scoped_lock lock(mutex_);
  now = std::max(now, taken_at_);  // each worker has read the clock at another moment
  if (is_measuring(now)) {
    meter_.add_step(std::min(now - taken_at_, lap), 1);
  } else {
    meter_.reset();
  }
  taken_at_ = now;
  per_ask_ns_ = meter_.time_per_item().count();
  if (is_lap_long) {
    long_lap_at_ns_ = now.count();
  }
}

// Until the new ask has its turn, each other entity takes about as many asks as its own entity, or
// all that it has.
duration worker_backlog::work_before(std::uint64_t ahead, duration now) const noexcept {
  if (!is_measuring(now)) {
    return {};
  }
  const auto own = static_cast<std::int64_t>(ahead);
  return duration::nanoseconds(per_ask_ns_ * std::min(asks_ - own, entities_ * (own + 1)));
}

}  // namespace casty::detail
