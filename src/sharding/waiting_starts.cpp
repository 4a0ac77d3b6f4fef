#include "sharding/waiting_starts.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/check.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

duration waiting_starts::longest_wait() const noexcept {
  return entered_at_.empty() ? duration() : host_.limits().now() - entered_at_.front();
}

detail::place_pool::place waiting_starts::enter(parcel_ptr& parcel) {
  if (longest_wait() > duration::seconds(1)) {
    host_.limits().note_slow_starts(*parcel);
  }
  auto found = starts_.find(parcel->entity());
  if (found == starts_.end()) {
    detail::place_pool::place place = host_.request_place(parcel->entity());
    if (!place.was_queued()) {
      return place;
    }
    found = starts_.emplace(parcel->entity(), start{std::move(place)}).first;
    entered_at_.push_back(host_.limits().now());
  }
  found->second.parcels.push_back(std::move(parcel));
  return {};
}

waiting_starts::start waiting_starts::take(const std::string& id) {
  CASTY_CHECK(entered_at_.size() == starts_.size(), "each waiting start has its time");
  const auto found = starts_.find(id);
  if (found == starts_.end() || !found->second.place.is_granted()) {
    return {};
  }
  start taken = std::move(starts_.extract(found).mapped());
  entered_at_.pop_front();
  std::erase_if(taken.parcels,
                [this](const parcel_ptr& each) { return host_.limits().skips(*each); });
  return taken;
}

void waiting_starts::take_waiting(parcel_queue& to) {
  entered_at_.clear();
  for (auto& [id, each] : std::exchange(starts_, {})) {
    std::ranges::move(each.parcels, std::back_inserter(to));
  }
}

}  // namespace casty::sharding
