/// @file
/// `wake_places`: limits the wake-ups of one list that run at the same time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "sharding/type_limits.hpp"

namespace casty::sharding {

/// After a downtime, all reminders are due at once, and would overload the services that their
/// handlers call. So each wake-up takes a place. A slow one gives its place to another entity after
/// 5 s, but stays open.
class wake_places {
 public:
  /// @param granted  Called on any thread when `has_place` may have become true.
  wake_places(type_limits& limits, std::uint32_t shard, std::function<void()> granted)
      : pool_(limits.wake_ups ? &*limits.wake_ups : &own_pool_),
        group_(limits.wake_ups ? shard : 0),
        granted_(std::move(granted)) {}

  /// Whether the next wake-up may begin. Otherwise its place is requested.
  [[nodiscard]] bool has_place() {
    if (!next_.is_requested()) {
      next_ = pool_->request(group_, granted_);
    }
    return next_.is_granted();
  }
  [[nodiscard]] bool waits() const noexcept { return next_.is_requested(); }
  /// No wake-up is due.
  void cancel_request() noexcept { next_ = {}; }
  void begin(const std::string& entity, duration now) {
    taken_.insert_or_assign(entity, std::pair(std::move(next_), now));
  }
  void end(const std::string& entity) { taken_.erase(entity); }
  void end_slow(duration now) {
    std::erase_if(taken_, [now](const auto& each) { return now - each.second.second >= time_max; });
  }
  void clear() noexcept {
    next_ = {};
    taken_.clear();
  }

 private:
  static constexpr duration time_max = duration::seconds(5);

  detail::place_pool own_pool_{64, 1};  // without `waking_max`
  detail::place_pool* pool_;
  std::uint32_t group_;
  std::function<void()> granted_;
  std::map<std::string, std::pair<detail::place_pool::place, duration>> taken_;
  detail::place_pool::place next_;  // it ends first, so that it is not granted in the destructor
};

}  // namespace casty::sharding
