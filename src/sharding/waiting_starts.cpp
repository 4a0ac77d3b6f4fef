#include "sharding/waiting_starts.hpp"

#include <utility>

#include "core/check.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

duration waiting_starts::longest_wait() const noexcept {
  return entered_at_.empty() ? duration() : host_.limits().now() - entered_at_.front();
}

detail::place_pool::place waiting_starts::enter(const shard_parcel& parcel) {
  if (longest_wait() > duration::seconds(1)) {
    host_.limits().note_slow_starts(parcel);
  }
  if (!starts_.contains(parcel.entity())) {
    detail::place_pool::place place = host_.request_place(parcel.entity());
    if (!place.was_queued()) {
      return place;
    }
    starts_.emplace(parcel.entity(), std::move(place));
    entered_at_.push_back(host_.limits().now());
  }
  return {};
}

detail::place_pool::place waiting_starts::take(const std::string& id) {
  CASTY_CHECK(entered_at_.size() == starts_.size(), "each waiting start has its time");
  const auto found = starts_.find(id);
  if (found == starts_.end() || !found->second.is_granted()) {
    return {};
  }
  entered_at_.pop_front();
  return std::move(starts_.extract(found).mapped());
}

void waiting_starts::clear() noexcept {
  entered_at_.clear();
  starts_.clear();
}

}  // namespace casty::sharding
