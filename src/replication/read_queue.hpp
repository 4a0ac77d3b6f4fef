/// @file
/// The reads of a replicator that wait for their turn at its store.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <iterator>
#include <map>
#include <utility>

#include "replication/store_link.hpp"

namespace casty::replication {

/// A store works in order. After a restart, the replays of many entities would delay each write,
/// and the store would seem to hang. So reads go to it in small groups, and writes pass the others.
///
/// A read that needs further steps waits apart, with the other such reads of its shard. These
/// shards take turns, so the reads of other shards do not queue behind them.
///
/// Invariant: one group is at the store at most.
class read_queue {
 public:
  explicit read_queue(const store_link& store) noexcept : store_(&store) {}

  void add(std::function<void()> read) { waiting_.push_back(std::move(read)); }
  void add_unfinished(std::uint32_t shard, std::function<void()> read) {
    unfinished_[shard].push_back(std::move(read));
  }
  /// One unfinished read has ended. The others of its shard have probably waited for the same work.
  void release(std::uint32_t shard) {
    if (auto reads = unfinished_.extract(shard)) {
      waiting_.insert(waiting_.begin(), std::move_iterator(reads.mapped().begin()),
                      std::move_iterator(reads.mapped().end()));
    }
  }
  /// The size of the next group. 0 while the last one is at the store.
  [[nodiscard]] std::size_t ready() const noexcept {
    if ((waiting_.empty() && unfinished_.empty()) || store_->ended() < group_end_) {
      return 0;
    }
    return std::min(unfinished_.size(), group_min) +
           std::min(waiting_.size(), group_size(usual_events_, (*store_)->usual_read_time()));
  }
  /// A read that misses the cache returns few events, so their number alone would hide its cost.
  [[nodiscard]] static std::size_t group_size(std::size_t events, duration read_time) noexcept {
    const std::size_t by_events = events_of_a_group / std::max<std::size_t>(events, 1);
    const auto by_time = static_cast<std::size_t>(time_of_a_group.count() /
                                                  std::max<std::int64_t>(read_time.count(), 1));
    return std::clamp(std::min(by_events, by_time), group_min, group_max);
  }
  /// @param count  From `ready`.
  void begin_group(std::size_t count) {
    const std::size_t continued = std::min(unfinished_.size(), group_min);
    for (std::size_t each = 0; each < count; ++each) {
      const std::function<void()> read = each < continued ? take_unfinished() : take(waiting_);
      read();
      group_end_ = store_->begun();
    }
  }
  /// A load has returned so many events.
  void loaded(std::size_t events) noexcept { usual_events_ = ((3 * usual_events_) + events) / 4; }

 private:
  using read_list = std::deque<std::function<void()>>;

  [[nodiscard]] static std::function<void()> take(read_list& reads) {
    std::function<void()> read = std::move(reads.front());
    reads.pop_front();
    return read;
  }
  [[nodiscard]] std::function<void()> take_unfinished() {
    auto next = unfinished_.upper_bound(last_shard_);
    next = next == unfinished_.end() ? unfinished_.begin() : next;
    last_shard_ = next->first;
    std::function<void()> read = take(next->second);
    if (next->second.empty()) {
      unfinished_.erase(next);
    }
    return read;
  }

  // Each event may cost a page of a file, so this takes about 5 ms.
  static constexpr std::size_t events_of_a_group = 750;
  static constexpr duration time_of_a_group = duration::milliseconds(10);
  static constexpr std::size_t group_min = 2;
  static constexpr std::size_t group_max = 128;

  const store_link* store_;
  read_list waiting_;
  std::map<std::uint32_t, read_list> unfinished_;  // by shard; no list is empty
  std::uint32_t last_shard_ = 0;
  std::uint64_t group_end_ = 0;
  std::size_t usual_events_ = 100;
};

}  // namespace casty::replication
