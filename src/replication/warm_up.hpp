/// @file
/// `warm_up`: chooses the copies whose indexes a node prepares before it takes their shards.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"
#include "replication/ticks.hpp"

namespace casty::replication {

/// A file verifies the index of a copy at its first query, and adds the records that the copy has
/// caught up with. All entities of a shard that has just moved would wait for that work. So a
/// replicator queries each large copy when it opens its store, and again when the copy comes into
/// sync. Meanwhile, the node takes shards only from nodes that leave or fail.
///
/// Invariant: one query is open at most.
class warm_up {
 public:
  /// The index of a smaller copy has only a few pages.
  static constexpr std::uint64_t records_min = 1000;

  explicit warm_up(std::size_t shards) : copies_(shards) {}

  /// Call it for each shard when the store has opened, and for each new view.
  void review(std::uint32_t shard, std::uint64_t records, bool is_in_sync) {
    const standing now = is_in_sync ? standing::in_sync : standing::out_of_sync;
    const standing former = std::exchange(copies_[shard], now);
    if (records >= records_min && former != now && former != standing::in_sync) {
      due_.insert(shard);
    }
  }
  void store_closed() {
    copies_.assign(copies_.size(), standing::unknown);
    due_.clear();
  }

  /// Returns the shard whose query should begin now.
  [[nodiscard]] std::optional<std::uint32_t> begin_query() {
    if (has_query_ || due_.empty()) {
      return std::nullopt;
    }
    has_query_ = true;
    return due_.extract(due_.begin()).value();
  }
  void query_ended(std::uint64_t tick) noexcept {
    has_query_ = false;
    ends_at_ = tick + quiet_ticks;
  }

  [[nodiscard]] bool is_running(std::uint64_t tick) const noexcept {
    return has_query_ || !due_.empty() || tick < ends_at_;
  }

 private:
  enum class standing : std::uint8_t { unknown, out_of_sync, in_sync };

  // Copies come into sync one by one, and each change of `is_running` is gossiped to all members.
  static constexpr std::uint64_t quiet_ticks = ticks_in(duration::milliseconds(500));

  std::vector<standing> copies_;
  std::set<std::uint32_t> due_;
  std::uint64_t ends_at_ = 0;
  bool has_query_ = false;
};

}  // namespace casty::replication
