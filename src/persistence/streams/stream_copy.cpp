#include "persistence/streams/stream_copy.hpp"

#include <algorithm>
#include <memory>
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

std::size_t stream_copy::slots_up_to(std::uint64_t index) const noexcept {
  return static_cast<std::size_t>(
      std::ranges::upper_bound(slots_, index, {}, &packed_record::index) - slots_.begin());
}

const stream_record& stream_copy::record_at(std::size_t slot, stream_record& buffer) const {
  const packed_record::head head = slots_[slot].unpack(types_, buffer);
  if (head.is_large) {
    return *large_records_.at(slots_[slot].index());
  }
  buffer.entity = entities_[head.entity].name;
  return buffer;
}

std::vector<stored_type> stream_copy::types() const {
  std::vector<stored_type> found = types_;
  for (const auto& [index, record] : large_records_) {
    for (const stored_value& each : record->values) {
      found.push_back(each.type);
    }
  }
  return found;
}

void stream_copy::apply(const stream_change& change) {
  apply_to_state(state_, change);
  if (change.kind == change_kind::truncate) {
    slots_.erase(slots_.begin() + static_cast<std::ptrdiff_t>(slots_up_to(state_.end)),
                 slots_.end());
    large_records_.erase(large_records_.upper_bound(state_.end), large_records_.end());
  } else {
    for (const record_ptr& record : change.records) {
      append(record);
    }
  }
  while (visible_slots_ < slots_.size() &&
         slots_[visible_slots_].index() <= state_.confirmed.index) {
    make_visible(visible_slots_++);
  }
  if (empty_slots_ > slots_.size() / 2) {
    drop_empty_slots();
  }
}

void stream_copy::append(const record_ptr& record) {
  auto known = entity_numbers_.find(record->entity);
  if (known == entity_numbers_.end()) {
    entities_.push_back({.name = record->entity});
    known = entity_numbers_.emplace(record->entity, entities_.size() - 1).first;
  }
  if (packed_record::is_large(*record)) {
    large_records_.emplace(record->index, record);
  }
  // The slots are most of a copy's memory, so they grow by a quarter and do not double.
  if (slots_.size() == slots_.capacity()) {
    slots_.reserve(slots_.size() + (slots_.size() / 4) + 4);
  }
  slots_.emplace_back(*record, known->second, types_);
}

void stream_copy::make_visible(std::size_t slot) {
  const packed_record::head record = slots_[slot].read_head();
  entity_index& entity = entities_[record.entity];
  const bool was_listed = entity.last != 0;
  if (record.kind == record_kind::events) {
    entity.events.push_back(slot);
    entity.last = std::max(entity.last, record.last_sequence());
  } else if (record.kind == record_kind::snapshot) {
    add_snapshot(slot, record);
  } else if (record.kind == record_kind::deletion) {
    add_deletion(slot, record);
  }
  if (!was_listed && entity.last != 0 && !entity.name.starts_with(detail::claims_prefix)) {
    newly_listed_.push_back(record.entity);
  }
}

void stream_copy::add_snapshot(std::size_t slot, const packed_record::head& snapshot) {
  std::vector<std::size_t>& snapshots = entities_[snapshot.entity].snapshots;
  const auto number_of = [this](std::size_t each) { return slots_[each].read_head().number; };
  const auto place = std::ranges::lower_bound(snapshots, snapshot.number, {}, number_of);
  if (place != snapshots.end() && number_of(*place) == snapshot.number) {
    remove(std::exchange(*place, slot));
  } else {
    snapshots.insert(place, slot);
  }
  if (snapshots.size() > snapshot.keep) {
    const auto first_kept = snapshots.end() - static_cast<std::ptrdiff_t>(snapshot.keep);
    std::for_each(snapshots.begin(), first_kept, [this](std::size_t each) { remove(each); });
    snapshots.erase(snapshots.begin(), first_kept);
  }
}

void stream_copy::add_deletion(std::size_t slot, const packed_record::head& deletion) {
  entity_index& entity = entities_[deletion.entity];
  if (deletion.number < entity.deleted) {
    remove(slot);
    return;
  }
  if (entity.deletion) {
    remove(*entity.deletion);
  }
  entity.deletion = slot;
  entity.deleted = deletion.number;
  entity.last = std::max(entity.last, deletion.number);
  std::vector<std::size_t>& events = entity.events;
  while (entity.removed_events < events.size() &&
         slots_[events[entity.removed_events]].read_head().last_sequence() <= deletion.number) {
    remove(events[entity.removed_events++]);
  }
  if (entity.removed_events > events.size() / 2) {
    events.erase(events.begin(),
                 events.begin() + static_cast<std::ptrdiff_t>(entity.removed_events));
    entity.removed_events = 0;
    release_spare_capacity(events);
  }
}

void stream_copy::remove(std::size_t slot) noexcept {
  large_records_.erase(slots_[slot].index());
  slots_[slot].clear();
  ++empty_slots_;
}

void stream_copy::drop_empty_slots() {
  std::vector<std::size_t> new_slots(visible_slots_);
  for (std::size_t slot = 1; slot < visible_slots_; ++slot) {
    new_slots[slot] = new_slots[slot - 1] + (slots_[slot - 1].empty() ? 0 : 1);
  }
  const auto renumber = [&new_slots](std::size_t& slot) { slot = new_slots[slot]; };
  for (entity_index& each : entities_) {
    std::ranges::for_each(std::span(each.events).subspan(each.removed_events), renumber);
    std::ranges::for_each(each.snapshots, renumber);
    if (each.deletion) {
      renumber(*each.deletion);
    }
  }
  std::erase_if(slots_, [](const packed_record& each) { return each.empty(); });
  visible_slots_ -= std::exchange(empty_slots_, 0);
  release_spare_capacity(slots_);
}

stream_page stream_copy::read(std::uint64_t previous, std::size_t bytes_max) const {
  record_page_builder page(state_.end, bytes_max);
  for (std::size_t slot = slots_up_to(previous); slot < slots_.size(); ++slot) {
    if (slots_[slot].empty()) {
      continue;
    }
    const auto buffer = std::make_shared<stream_record>();
    const stream_record& record = record_at(slot, *buffer);
    if (!page.add(&record == buffer.get() ? record_ptr(buffer) : large_records_.at(record.index))) {
      break;
    }
  }
  return page.finish();
}

event_page stream_copy::load(std::string_view entity, std::uint64_t previous,
                             std::size_t count_max) const {
  const auto found = entity_numbers_.find(entity);
  if (found == entity_numbers_.end()) {
    return {};
  }
  const entity_index& index = entities_[found->second];
  previous = std::max(previous, index.deleted);
  const auto kept = std::span(index.events).subspan(index.removed_events);
  entity_page_builder page(previous, count_max, index.last);
  auto next = std::partition_point(kept.begin(), kept.end(), [&](std::size_t each) {
    return slots_[each].read_head().last_sequence() <= previous;
  });
  stream_record buffer;
  while (next != kept.end() && page.add(record_at(*next, buffer))) {
    ++next;
  }
  return page.finish();
}

snapshot_result stream_copy::load_snapshot(std::string_view entity) const {
  const auto found = entity_numbers_.find(entity);
  if (found == entity_numbers_.end() || entities_[found->second].snapshots.empty()) {
    return {};
  }
  stream_record buffer;
  const stream_record& newest = record_at(entities_[found->second].snapshots.back(), buffer);
  return {.newest = stored_snapshot{newest.number, newest.values.front()}};
}

entity_page stream_copy::entities(std::string_view previous, std::size_t count_max) const {
  for (const std::size_t each : std::exchange(newly_listed_, {})) {
    listed_.insert(entities_[each].name);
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
  stream_record buffer;
  for (std::size_t slot = slots_up_to(previous); slot < visible_slots_; ++slot) {
    if (slots_[slot].empty()) {
      continue;
    }
    const packed_record::head head = slots_[slot].read_head();
    if (head.kind == record_kind::events &&
        !page.add(record_at(slot, buffer), entities_[head.entity].deleted)) {
      break;
    }
  }
  return page.finish();
}

}  // namespace casty::streams
