#include "runtime/services/place_pool.hpp"

#include <algorithm>

#include "core/check.hpp"

namespace casty::detail {

bool place_pool::place::is_granted() const {
  if (pool_ == nullptr || ticket_ == 0) {
    return pool_ != nullptr;
  }
  const std::lock_guard lock(pool_->mutex_);
  return !pool_->waiting_.contains({group_, ticket_});
}

place_pool::place_pool(std::uint32_t places, std::uint32_t groups, std::uint32_t shares)
    : places_(places), share_(std::max(places / std::min(shares, groups), 1U)), groups_(groups) {}

void place_pool::count(std::uint32_t group, int change) {
  for (std::atomic<std::uint32_t>* const each : {&taken_, &groups_[group].taken}) {
    const std::uint32_t former = each->load(std::memory_order_relaxed);
    CASTY_CHECK(change > 0 || former != 0, "a place is given back once");
    each->store(former + static_cast<std::uint32_t>(change), std::memory_order_relaxed);
  }
  if (!waiting_.empty() || !next_.empty()) {
    update_next(group);
  }
}

void place_pool::update_next(std::uint32_t group) {
  group_state& state = groups_[group];
  next_.erase({std::exchange(state.next_ticket, 0), group});
  const auto first = waiting_.lower_bound({group, 0});
  if (first != waiting_.end() && first->first.first == group && state.taken < share_) {
    state.next_ticket = first->first.second;
    next_.emplace(state.next_ticket, group);
  }
}

place_pool::place place_pool::take(std::uint32_t group) {
  const std::lock_guard lock(mutex_);
  count(group, 1);
  return {this, group, 0};
}

place_pool::place place_pool::request(std::uint32_t group, std::function<void()> granted) {
  const std::lock_guard lock(mutex_);
  if (!is_full(group)) {
    count(group, 1);
    return {this, group, 0};
  }
  waiting_.emplace(request_key(group, ++last_ticket_), std::move(granted));
  update_next(group);
  return {this, group, last_ticket_};
}

// Callbacks run and end without the mutex.
void place_pool::leave(std::uint32_t group, std::uint64_t ticket) noexcept {
  decltype(waiting_)::node_type ended;
  std::unique_lock lock(mutex_);
  if (ticket != 0) {
    ended = waiting_.extract({group, ticket});
  }
  if (!ended.empty()) {
    update_next(group);
    return;
  }
  count(group, -1);
  if (taken_ < places_ && !next_.empty()) {
    const auto [first_ticket, first_group] = *next_.begin();
    ended = waiting_.extract({first_group, first_ticket});
    count(first_group, 1);
    lock.unlock();
    ended.mapped()();
  }
}

void place_pool::grant_all(std::uint32_t group) {
  decltype(waiting_) granted;
  {
    const std::lock_guard lock(mutex_);
    for (auto each = waiting_.lower_bound({group, 0});
         each != waiting_.end() && each->first.first == group;) {
      granted.insert(waiting_.extract(each++));
      count(group, 1);
    }
  }
  for (const auto& [request, callback] : granted) {
    callback();
  }
}

std::uint32_t place_pool::largest_group() const noexcept {
  const auto largest = std::ranges::max_element(groups_, {}, [](const group_state& each) {
    return each.taken.load(std::memory_order_relaxed);
  });
  return static_cast<std::uint32_t>(largest - groups_.begin());
}

std::uint32_t place_pool::next_group() {
  const std::lock_guard lock(mutex_);
  do {
    last_group_ = (last_group_ + 1) % static_cast<std::uint32_t>(groups_.size());
  } while (taken_ != 0 && groups_[last_group_].taken == 0);
  return last_group_;
}

}  // namespace casty::detail
