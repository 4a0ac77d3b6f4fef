#include "sharding/entity_residency.hpp"

#include <algorithm>
#include <functional>
#include <iterator>

#include "core/assert.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

std::optional<detail::place_pool::place> entity_residency::enter(const shard_parcel& parcel) {
  detail::place_pool::place place = std::move(granted_);
  if (!place.is_requested() && host_->limits().running) {
    place = starts_.enter(parcel);
    if (!place.is_requested()) {
      make_places();
      return std::nullopt;
    }
  }
  return place;
}

bool entity_residency::begin_grant(const std::string& id) {
  granted_ = starts_.take(id);
  return granted_.is_requested();
}

void entity_residency::end_grant() {
  granted_ = {};
  make_places();
}

duration entity_residency::wait_for_place() const noexcept {
  return granted_.is_requested() ? duration() : starts_.longest_wait();
}

// Each waiting start needs one entity that stops. A busy one stays, so this is repeated.
void entity_residency::make_places() {
  if (!has_waiting_starts()) {
    return;
  }
  while (evicted_ < starts_.size() && evict_one()) {
  }
  if (evicted_ == 0) {
    host_->request_eviction(eviction_from::largest_shard);
  }
  if (!std::exchange(awaits_retry_, true)) {
    host_->wake_after(shard_timer::retry, passivation_retry_delay);
  }
}

// One search finds an eighth of the entities, so an eviction takes constant time on average.
bool entity_residency::evict_one() {
  for (bool has_searched = false; evicted_ < entities_->resident_count();) {
    if (evictable_.empty()) {
      if (std::exchange(has_searched, true)) {
        break;
      }
      evictable_ = entities_->last_uses();
      std::ranges::sort(evictable_, std::greater());
      evictable_.erase(evictable_.begin(), evictable_.begin() + (std::ssize(evictable_) * 7 / 8));
      continue;
    }
    const resident_entities::last_use oldest = std::move(evictable_.back());
    evictable_.pop_back();
    if (entities_->evict(oldest)) {
      ++evicted_;
      return true;
    }
  }
  return false;
}

void entity_residency::end_eviction() noexcept {
  CASTY_ASSERT(evicted_ != 0, "an eviction ends after it has begun");
  --evicted_;
}

void entity_residency::retry_evictions(std::uint64_t last_run) {
  awaits_retry_ = false;
  // The entities that were chosen may be busy for long.
  if (has_waiting_starts() && std::exchange(last_run_at_retry_, last_run) == last_run) {
    host_->request_eviction(eviction_from::next_shard);
  }
  make_places();
}

void entity_residency::add_woken(std::uint64_t woken_in, const std::string& id) {
  woken_.emplace(woken_in, id);
  ++host_->limits().woken;
}

void entity_residency::remove_woken(std::uint64_t woken_in) {
  woken_.erase(woken_in);
  --host_->limits().woken;
}

const std::string* entity_residency::excess_woken() const noexcept {
  const bool has_excess = host_->limits().woken > type_limits::woken_max && !woken_.empty();
  return has_excess ? &woken_.begin()->second : nullptr;
}

void entity_residency::reset() {
  host_->limits().woken -= std::ssize(std::exchange(woken_, {}));
  evictable_.clear();
  evicted_ = 0;
}

}  // namespace casty::sharding
