#include "persistence/entities/rebuilt_snapshot.hpp"

#include <utility>

#include "core/check.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/messages/message_format.hpp"

namespace casty::detail {

rebuilt_snapshot::offer::offer(rebuilt_snapshot& place, std::string entity, std::uint64_t epoch,
                               stored_snapshot snapshot)
    : place_(&place) {
  const std::lock_guard lock(place.mutex_);
  CASTY_CHECK(!place.snapshot_, "the walk replaces one snapshot at a time");
  place.entity_ = std::move(entity);
  place.epoch_ = epoch;
  place.snapshot_ = std::move(snapshot);
  place.is_offered_ = true;
}

rebuilt_snapshot::offer::~offer() {
  const std::lock_guard lock(place_->mutex_);
  place_->is_offered_ = false;
  place_->snapshot_.reset();
}

// A busy entity may have saved a later cache. All events behind the offer then still exist, unless
// an erasure has ended them, which the recovery finds. A later snapshot of another kind may stand
// for lost events.
std::optional<stored_snapshot> rebuilt_snapshot::in_place_of(const stored_snapshot& newest,
                                                             std::string_view entity,
                                                             std::uint64_t epoch) const {
  if (!is_offered_ || is_erased_event(newest.state)) {
    return std::nullopt;
  }
  const std::lock_guard lock(mutex_);
  if (!snapshot_ || entity != entity_ || epoch != epoch_) {
    return std::nullopt;
  }
  const bool is_later_cache =
      newest.sequence > snapshot_->sequence && state_in_cache(newest.state.type).has_value();
  return newest.sequence == snapshot_->sequence || is_later_cache ? snapshot_ : std::nullopt;
}

}  // namespace casty::detail
