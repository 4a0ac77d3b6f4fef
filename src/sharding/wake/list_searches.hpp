/// @file
/// Limits how many shards of a type look for their wake lists at the same time.
#pragma once

#include <deque>
#include <mutex>
#include <optional>

#include "casty/core/ref.hpp"

namespace casty::sharding {

/// Otherwise the first entities would wait behind the reads of thousands of shards.
///
/// @thread  Any.
class list_searches {
 public:
  /// False if the shard has to wait until `end` returns it.
  [[nodiscard]] bool begin(const detail::actor_handle& shard) {
    const std::lock_guard lock(mutex_);
    if (open_ == open_max) {
      waiting_.push_back(shard);
      return false;
    }
    ++open_;
    return true;
  }
  /// Returns the shard whose search begins in place of this one.
  [[nodiscard]] std::optional<detail::actor_handle> end() {
    const std::lock_guard lock(mutex_);
    if (waiting_.empty()) {
      --open_;
      return std::nullopt;
    }
    const detail::actor_handle next = waiting_.front();
    waiting_.pop_front();
    return next;
  }

 private:
  static constexpr unsigned open_max = 32;

  std::mutex mutex_;
  unsigned open_ = 0;
  std::deque<detail::actor_handle> waiting_;
};

}  // namespace casty::sharding
