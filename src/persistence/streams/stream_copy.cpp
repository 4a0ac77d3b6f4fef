#include "persistence/streams/stream_copy.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "persistence/admission.hpp"
#include "persistence/streams/change_rules.hpp"
#include "persistence/streams/page_builders.hpp"

namespace casty::streams {

namespace {

template <class Element>
void release_spare_capacity(std::vector<Element>& elements) {
  constexpr std::size_t small_capacity = 16;  // cheaper to keep than to allocate again
  if (elements.capacity() > std::max(small_capacity, 8 * elements.size())) {
    elements.shrink_to_fit();
  }
}

}  // namespace

std::vector<record_ptr> stream_copy::records() const {
  std::vector<record_ptr> records;
  records.reserve(slots_.size() - empty_slots_);
  for (const slot& each : slots_) {
    if (each.record != nullptr) {
      records.push_back(each.record);
    }
  }
  return records;
}

std::size_t stream_copy::slots_up_to(std::uint64_t index) const noexcept {
  return static_cast<std::size_t>(std::ranges::upper_bound(slots_, index, {}, &slot::index) -
                                  slots_.begin());
}

void stream_copy::apply(const stream_change& change) {
  if (change.kind == change_kind::erase) {
    *this = {};
    return;
  }
  apply_to_state(state_, change);
  if (change.kind == change_kind::truncate) {
    slots_.resize(slots_up_to(state_.end));
  } else {
    for (const record_ptr& record : change.records) {
      slots_.push_back({record->index, record});
    }
  }
  while (visible_slots_ < slots_.size() && slots_[visible_slots_].index <= state_.confirmed.index) {
    make_visible(*slots_[visible_slots_++].record);
  }
  if (empty_slots_ > slots_.size() / 2) {
    drop_empty_slots();
  }
}

// Compaction may free the record itself.
void stream_copy::make_visible(const stream_record& record) {
  if (record.kind == record_kind::epoch) {
    return;
  }
  auto& [name, entity] = *entities_.try_emplace(record.entity).first;
  const bool was_listed = entity.last != 0;
  if (record.kind == record_kind::events) {
    entity.events.push_back(&record);
    entity.last = std::max(entity.last, last_sequence(record));
  } else if (record.kind == record_kind::snapshot) {
    add_snapshot(entity, record);
  } else {
    add_deletion(entity, record);
  }
  if (!was_listed && entity.last != 0 && !name.starts_with(detail::claims_prefix)) {
    newly_listed_.push_back(name);
  }
}

void stream_copy::add_snapshot(entity_index& entity, const stream_record& snapshot) {
  std::vector<const stream_record*>& snapshots = entity.snapshots;
  const auto place =
      std::ranges::lower_bound(snapshots, snapshot.number, {}, &stream_record::number);
  if (place != snapshots.end() && (*place)->number == snapshot.number) {
    remove(*std::exchange(*place, &snapshot));
  } else {
    snapshots.insert(place, &snapshot);
  }
  if (snapshots.size() > snapshot.keep) {
    const auto first_kept = snapshots.end() - static_cast<std::ptrdiff_t>(snapshot.keep);
    std::for_each(snapshots.begin(), first_kept,
                  [this](const stream_record* each) { remove(*each); });
    snapshots.erase(snapshots.begin(), first_kept);
  }
}

void stream_copy::add_deletion(entity_index& entity, const stream_record& deletion) {
  if (deletion.number < entity.deleted()) {
    remove(deletion);
    return;
  }
  if (const stream_record* const earlier = std::exchange(entity.deletion, &deletion)) {
    remove(*earlier);
  }
  entity.last = std::max(entity.last, deletion.number);
  std::vector<const stream_record*>& events = entity.events;
  while (entity.removed_events < events.size() &&
         last_sequence(*events[entity.removed_events]) <= deletion.number) {
    remove(*events[entity.removed_events++]);
  }
  if (entity.removed_events > events.size() / 2) {
    events.erase(events.begin(),
                 events.begin() + static_cast<std::ptrdiff_t>(entity.removed_events));
    entity.removed_events = 0;
    release_spare_capacity(events);
  }
}

void stream_copy::remove(const stream_record& record) noexcept {
  slots_[slots_up_to(record.index) - 1].record = nullptr;
  ++empty_slots_;
}

void stream_copy::drop_empty_slots() {
  std::erase_if(slots_, [](const slot& each) { return each.record == nullptr; });
  visible_slots_ -= std::exchange(empty_slots_, 0);
  release_spare_capacity(slots_);
}

stream_page stream_copy::read(std::uint64_t previous, std::size_t bytes_max) const {
  record_page_builder page(state_.end, bytes_max);
  for (const slot& each : std::span(slots_).subspan(slots_up_to(previous))) {
    if (each.record != nullptr && !page.add(each.record)) {
      break;
    }
  }
  return page.finish();
}

event_page stream_copy::load(std::string_view entity, std::uint64_t previous,
                             std::size_t count_max) const {
  const auto found = entities_.find(entity);
  if (found == entities_.end()) {
    return {};
  }
  const entity_index& index = found->second;
  previous = std::max(previous, index.deleted());
  const auto kept = std::span(index.events).subspan(index.removed_events);
  entity_page_builder page(previous, count_max, index.last);
  auto next = std::partition_point(kept.begin(), kept.end(), [previous](const stream_record* each) {
    return last_sequence(*each) <= previous;
  });
  while (next != kept.end() && page.add(**next)) {
    ++next;
  }
  return page.finish();
}

snapshot_result stream_copy::load_snapshot(std::string_view entity) const {
  const auto found = entities_.find(entity);
  if (found == entities_.end() || found->second.snapshots.empty()) {
    return {};
  }
  const stream_record& newest = *found->second.snapshots.back();
  return {.newest = stored_snapshot{newest.number, newest.values.front()}};
}

entity_page stream_copy::entities(std::string_view previous, std::size_t count_max) const {
  for (std::string& name : std::exchange(newly_listed_, {})) {
    listed_.insert(std::move(name));
  }
  entity_page page;
  for (auto each = listed_.upper_bound(previous);
       each != listed_.end() && page.entities.size() < count_max; ++each) {
    page.entities.push_back(*each);
  }
  return page;
}

event_stream_page stream_copy::events(std::uint64_t previous, std::size_t count_max) const {
  event_page_builder page(previous, count_max);
  for (std::size_t at = slots_up_to(previous); at < visible_slots_; ++at) {
    const stream_record* const record = slots_[at].record.get();
    if (record != nullptr && record->kind == record_kind::events &&
        !page.add(*record, entities_.at(record->entity).deleted())) {
      break;
    }
  }
  return page.finish();
}

}  // namespace casty::streams
