#include "sharding/walk/walk_schedule.hpp"

namespace casty::sharding {

void walk_schedule::set(std::uint32_t shard, const entry& current) {
  erase(shard);
  entries_.emplace(shard, current);
  storage_.emplace(current.storage_due_at, shard);
  later_visits_.emplace(current.visit_due_at, shard);
  unwalked_ += current.is_unwalked ? 1 : 0;
  stale_snapshots_ += current.stale_snapshots;
}

void walk_schedule::erase(std::uint32_t shard) {
  const auto removed = entries_.extract(shard);
  if (removed.empty()) {
    return;
  }
  const entry& former = removed.mapped();
  storage_.erase({former.storage_due_at, shard});
  later_visits_.erase({former.visit_due_at, shard});
  due_visits_.erase({former.last_turn_ns, shard});
  unwalked_ -= former.is_unwalked ? 1 : 0;
  stale_snapshots_ -= former.stale_snapshots;
}

duration walk_schedule::storage_due_at() const noexcept {
  return storage_.empty() ? duration::max() : storage_.begin()->first;
}

duration walk_schedule::visit_due_at() const noexcept {
  if (!due_visits_.empty()) {
    return {};
  }
  return later_visits_.empty() ? duration::max() : later_visits_.begin()->first;
}

std::optional<std::uint32_t> walk_schedule::next_for_storage(duration now) const noexcept {
  return storage_due_at() <= now ? std::optional(storage_.begin()->second) : std::nullopt;
}

std::optional<std::uint32_t> walk_schedule::next_for_visits(duration now) {
  while (!later_visits_.empty() && later_visits_.begin()->first <= now) {
    const std::uint32_t shard = later_visits_.extract(later_visits_.begin()).value().second;
    due_visits_.emplace(entries_.at(shard).last_turn_ns, shard);
  }
  return due_visits_.empty() ? std::nullopt : std::optional(due_visits_.begin()->second);
}

}  // namespace casty::sharding
