#include "runtime/messaging/ask_queue.hpp"

#include <algorithm>

#include "runtime/services/measures.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t groups_in_wait_max = 32;
constexpr std::int64_t catch_up_ns_max = 15'000'000'000;  // the default deadline of `exactly_once`

}  // namespace

void ask_queue::drop_left() {
  const std::uint64_t left = left_.load(std::memory_order_relaxed);
  std::erase_if(groups_, [left](const group& each) { return each.last <= left; });
}

void ask_queue::add(duration now) {
  drop_left();
  if (groups_.empty() ||
      (now - groups_.back().added_at).count() > wait_max_.count() / groups_in_wait_max) {
    groups_.push_back({now, 0});
  }
  groups_.back().last = ++added_;
}

bool ask_queue::stands(duration now) {
  drop_left();
  return !groups_.empty() && now - groups_.front().added_at > wait_max_;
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
