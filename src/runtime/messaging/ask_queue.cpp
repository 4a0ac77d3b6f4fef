#include "runtime/messaging/ask_queue.hpp"

#include <algorithm>
#include <utility>

#include "runtime/services/measures.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t groups_in_horizon = 32;
constexpr std::int64_t catch_up_ns_max = 15'000'000'000;  // the default deadline of `exactly_once`

}  // namespace

ask_queue::ask_queue(duration horizon, duration now,
                     std::shared_ptr<worker_backlog> workers) noexcept
    : horizon_(horizon), workers_(std::move(workers)), in_storage_since_(now.count()) {}

// An ask that was added may have failed before it was posted.
ask_queue::~ask_queue() { workers_->note_mailbox(waiting(), 0); }

duration ask_queue::precision() const noexcept {
  return duration::nanoseconds(horizon_.count() / groups_in_horizon);
}

void ask_queue::drop_left() {
  std::erase_if(groups_, [count = left()](const group& each) { return each.last <= count; });
}

void ask_queue::add(duration now) {
  drop_left();
  if (groups_.empty() || now - groups_.back().added_at > precision()) {
    groups_.push_back({now, 0});
  }
  groups_.back().last = ++added_;
  const std::uint64_t old_size = waiting_.fetch_add(1, std::memory_order_relaxed);
  workers_->note_mailbox(old_size, old_size + 1);
}

void ask_queue::note_left() noexcept {
  const std::uint64_t old_size = waiting_.fetch_sub(1, std::memory_order_relaxed);
  workers_->note_mailbox(old_size, old_size - 1);
  if (const worker* const taker = worker::current()) {
    workers_->note_taken(duration::nanoseconds(taker->now),
                         duration::nanoseconds(taker->inbox->lap_ns));
  }
}

// An entity that keeps up takes asks at the rate of their arrival, and writes small batches. That
// rate is not its capacity, so only a queue that stands is measured.
//
// A flood is admitted until its cost is known, so the rate must not get lost while the flood lasts.
// Therefore the rate outlives an overloaded queue for a while, and old asks alone do not count as a
// wait: refusing until they have left would empty the queue.
duration ask_queue::expected_wait(duration now) {
  drop_left();
  const duration age = groups_.empty() ? duration() : now - groups_.front().added_at;
  const bool stands = age > precision();
  if (!stands && (backlog_ == nullptr || now >= backlog_->kept_until)) {
    backlog_ = nullptr;
    return age;
  }
  const std::uint64_t count = left();
  if (backlog_ == nullptr) {
    backlog_ = std::make_unique<backlog>(backlog{drain_meter(horizon_), now, count, now});
  } else if (!stands || count != backlog_->left) {
    const duration step = now - std::exchange(backlog_->sampled_at, now);
    const auto asks = static_cast<std::int64_t>(count - std::exchange(backlog_->left, count));
    // A step with idle time can only show that the asks have become cheaper.
    if (stands || step.count() < asks * backlog_->meter.time_per_item().count()) {
      backlog_->meter.add_step(step, asks);
    }
  }
  const duration work = duration::nanoseconds(backlog_->meter.time_per_item().count() *
                                              static_cast<std::int64_t>(added_ - count));
  if (work > horizon_ && stands) {
    backlog_->kept_until = now + horizon_;
  }
  return work == duration() ? age : std::max(work, now - backlog_->sampled_at);
}

errc ask_queue::refusal_of_attempt(duration now) const noexcept {
  const bool is_stalled = is_recovering_ || now.count() - stall_ns > in_storage_since_ ||
                          now.count() < catches_up_until_;
  return is_stalled ? errc::unavailable : errc::overloaded;
}

void ask_queue::begin_storage_wait(duration now, bool is_recovery) noexcept {
  in_storage_since_.store(now.count(), std::memory_order_relaxed);
  is_recovering_.store(is_recovery, std::memory_order_relaxed);
}

void ask_queue::end_storage_wait(duration now) noexcept {
  const std::int64_t since = in_storage_since_.load(std::memory_order_relaxed);
  if (now.count() - stall_ns > since) {
    catches_up_until_ = now.count() + std::min(now.count() - since, catch_up_ns_max);
  }
  in_storage_since_.store(INT64_MAX, std::memory_order_relaxed);
  is_recovering_.store(false, std::memory_order_relaxed);
}

}  // namespace casty::detail
