/// @file
/// `walk_schedule`: finds the shard with the next work of a walk, without a visit to all. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "casty/core/duration.hpp"

namespace casty::sharding {

class walk_schedule {
 public:
  /// The maximum of a time means never.
  struct entry {
    duration storage_due_at = duration::max();
    duration visit_due_at = duration::max();
    std::int64_t last_turn_ns = 0;
    bool is_unwalked = false;
    std::uint64_t stale_snapshots = 0;
  };

  void set(std::uint32_t shard, const entry& current);
  void erase(std::uint32_t shard);

  [[nodiscard]] duration storage_due_at() const noexcept;
  [[nodiscard]] duration visit_due_at() const noexcept;
  [[nodiscard]] std::optional<std::uint32_t> next_for_storage(duration now) const noexcept;
  /// Of the shards that are due, the one that has waited longest for its turn.
  [[nodiscard]] std::optional<std::uint32_t> next_for_visits(duration now);

  [[nodiscard]] std::int64_t unwalked() const noexcept { return unwalked_; }
  [[nodiscard]] std::uint64_t stale_snapshots() const noexcept { return stale_snapshots_; }

 private:
  using by_time = std::set<std::pair<duration, std::uint32_t>>;

  std::map<std::uint32_t, entry> entries_;
  by_time storage_;
  by_time later_visits_;
  std::set<std::pair<std::int64_t, std::uint32_t>> due_visits_;  // by their last turn
  std::int64_t unwalked_ = 0;
  std::uint64_t stale_snapshots_ = 0;
};

}  // namespace casty::sharding
