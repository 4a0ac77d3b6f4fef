#include "sharding/waiting_starts.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/check.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

detail::place_pool::place waiting_starts::enter(parcel_ptr& parcel) {
  type_limits& limits = host_.limits();
  const duration waited = entered_at_.empty() ? duration() : limits.now() - entered_at_.front();
  const duration wait_max = limits.chosen().wait_max;
  const bool is_refused = parcel->ask() != nullptr && wait_max != duration() && waited > wait_max;
  if (is_refused || waited > duration::seconds(1)) {
    limits.note_slow_starts(*parcel, is_refused);
  }
  if (is_refused) {
    return {};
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
