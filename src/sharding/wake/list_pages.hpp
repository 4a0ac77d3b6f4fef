/// @file
/// `list_pages`: keeps the replays of long wake lists from delaying the starts of entities.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "runtime/services/place_pool.hpp"

namespace casty::sharding {

/// A new owner replays the lists of all its shards, and a store serves reads in order. Each read of
/// an entity would wait for one page of every list. So each page but the first needs a place in a
/// small pool, unless a command waits for its list.
///
/// @thread  Any.
class list_pages {
 public:
  static constexpr std::uint32_t loads_max = 4;

  explicit list_pages(std::uint32_t num_shards)
      : pool_(loads_max, num_shards), is_awaited_(num_shards) {}

  /// Its groups are the shards.
  [[nodiscard]] detail::place_pool& pool() noexcept { return pool_; }

  /// A list cannot read its mailbox during a replay, so its shard reports each announcement here.
  void announcement_sent(std::uint32_t shard) {
    if (!is_awaited_[shard].exchange(true)) {
      pool_.grant_all(shard);
    }
  }
  void announcement_received(std::uint32_t shard) noexcept { is_awaited_[shard] = false; }
  /// Check this after the request of a place, or an announcement may come between the two.
  [[nodiscard]] bool is_awaited(std::uint32_t shard) const noexcept { return is_awaited_[shard]; }

 private:
  detail::place_pool pool_;
  std::vector<std::atomic<bool>> is_awaited_;
};

}  // namespace casty::sharding
