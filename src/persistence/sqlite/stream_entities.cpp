#include "persistence/sqlite/stream_entities.hpp"

#include <algorithm>
#include <map>

#include "persistence/admission.hpp"
#include "persistence/numbers.hpp"
#include "persistence/streams/page_builders.hpp"

namespace casty::sqlite {

namespace {

// Limits the memory for the deletion of a long history.
constexpr std::size_t replaced_records_max = 16'384;
// With a deadline, records are removed in rounds that double between these sizes. A scattered
// record costs a read of the disk, while adjacent records of one round share a write.
constexpr std::size_t removal_round_min = 4;
constexpr std::size_t removal_round_max = 32;
// Limits the memory of a batch.
constexpr std::size_t batch_rows_max = 16'384;
// The first repetitions are enough for the log.
constexpr std::size_t repeats_max = 16;
// Each lookup also teaches the `deletion_filter` so many rows. More would delay single reads.
constexpr std::size_t rows_learned_at_once = 8;

}  // namespace

stream_entities::stream_entities(database& file, stream_chunks& chunks, std::size_t places_per_run)
    : file_(file),
      chunks_(chunks),
      places_per_run_(places_per_run),
      nearest_(file.prepare("SELECT content, checksum, name FROM stream_entities "
                            "WHERE stream = ? AND name <= ? ORDER BY name DESC")),
      following_(file.prepare("SELECT content, checksum, name FROM stream_entities "
                              "WHERE stream = ? AND name > ? ORDER BY name")),
      all_rows_(file.prepare("SELECT content, checksum, name FROM stream_entities "
                             "WHERE stream = ? AND name >= ? ORDER BY name")),
      put_(file.prepare("INSERT OR REPLACE INTO stream_entities VALUES(?, ?, ?, ?)")),
      find_run_(file.prepare("SELECT content, checksum, last FROM stream_runs "
                             "WHERE stream = ? AND name = ? AND last > ? ORDER BY last")),
      put_run_(file.prepare("INSERT OR REPLACE INTO stream_runs VALUES(?, ?, ?, ?, ?)")),
      delete_runs_(
          file.prepare("DELETE FROM stream_runs WHERE stream = ? AND name = ? AND last <= ?")),
      delete_some_entities_(
          file.prepare("DELETE FROM stream_entities WHERE (stream, name) IN "
                       "(SELECT stream, name FROM stream_entities WHERE stream = ? LIMIT ?)")),
      delete_some_runs_(
          file.prepare("DELETE FROM stream_runs WHERE (stream, name, last) IN "
                       "(SELECT stream, name, last FROM stream_runs WHERE stream = ? LIMIT ?)")) {}

void stream_entities::begin_stream(std::int64_t stream) { write({stream, "", {}}); }

void stream_entities::begin_batch(std::int64_t stream, step_deadline deadline,
                                  std::size_t work_min) {
  batch_ = {stream, deadline, work_min,
            deadline.is_set() ? removal_round_min : replaced_records_max};
  sum_change_ = 0;
}

bool stream_entities::add(const record_head& record) {
  if (is_batch_over()) {
    return false;
  }
  if (batch_.rows.size() >= batch_rows_max) {
    write_batch();
  }
  ++batch_.work;
  if (record.kind == streams::record_kind::events) {
    add_events(row_in_batch(record.entity), record);
  } else if (record.kind == streams::record_kind::snapshot) {
    add_snapshot(row_in_batch(record.entity).row, record);
  } else if (record.kind == streams::record_kind::deletion) {
    return add_deletion(row_in_batch(record.entity), record);
  }
  return true;
}

std::uint64_t stream_entities::finish_batch() {
  write_batch();
  chunks_.remove(batch_.stream, replaced_);
  return sum_change_;
}

bool stream_entities::is_batch_over() const noexcept {
  return batch_.work > batch_.work_min && batch_.deadline.has_passed();
}

void stream_entities::replace(std::uint64_t index) {
  ++batch_.work;
  replaced_.push_back(index);
  if (replaced_.size() >= batch_.replaced_max) {
    chunks_.remove(batch_.stream, replaced_);
    if (batch_.replaced_max < removal_round_max) {
      batch_.replaced_max *= 2;
    }
  }
}

void stream_entities::add_events(named_row& entity, const record_head& events) {
  if (events.number <= entity.row.last) {
    if (repeats_.size() < repeats_max) {
      repeats_.push_back({entity.stream, entity.name, events.number});
    }
    return;  // runs depend on the order of the numbers
  }
  entity.row.last = events.number;
  event_run& run = entity.row.newest;
  run.places.push_back({entity.row.last, events.index});
  if (run.places.size() >= places_per_run_) {
    buffer_.clear();
    encode(buffer_, run);
    const row_key key{stream_table::runs, entity.stream, entity.row.last, entity.name};
    put_run_
        .bind(entity.stream, bytes_of_name(entity.name), detail::stored_bound(key.last),
              row_checksum(key, buffer_.view()), buffer_.view())
        .step();
    run.previous = entity.row.last;
    run.places.clear();
  }
}

void stream_entities::add_snapshot(entity_row& entity, const record_head& snapshot) {
  std::vector<record_place>& snapshots = entity.snapshots;
  const auto place =
      std::ranges::lower_bound(snapshots, snapshot.number, {}, &record_place::sequence);
  if (place != snapshots.end() && place->sequence == snapshot.number) {
    replace(std::exchange(place->index, snapshot.index));
  } else {
    snapshots.insert(place, {snapshot.number, snapshot.index});
  }
  if (snapshots.size() > snapshot.keep) {
    const auto first_kept = snapshots.end() - static_cast<std::ptrdiff_t>(snapshot.keep);
    std::for_each(snapshots.begin(), first_kept,
                  [this](const record_place& each) { replace(each.index); });
    snapshots.erase(snapshots.begin(), first_kept);
  }
}

// A run that still has events keeps the places of its deleted ones.
//
// An interrupted deletion leaves the rows as a deletion of fewer events would, and its record stays
// unindexed. So it is completed before the next reply to a query.
bool stream_entities::add_deletion(named_row& entity, const record_head& deletion) {
  entity_row& row = entity.row;
  if (deletion.number < row.deletion.sequence) {
    replace(deletion.index);
    return true;
  }
  if (const auto filter = filters_.find(entity.stream); filter != filters_.end()) {
    filter->second.add(entity.name);
  }
  const record_place earlier = row.deletion;
  std::uint64_t last_removed = 0;
  bool is_complete = true;
  scan_places(entity, earlier.sequence, [&](const record_place& place) {
    if (place.sequence > deletion.number) {
      if (last_removed != deletion.number) {
        chunks_.remove_events(entity.stream, place.index, deletion.number);
      }
      return false;
    }
    is_complete = last_removed == 0 || !is_batch_over();
    if (is_complete) {
      last_removed = place.sequence;
      replace(place.index);
    }
    return is_complete;
  });
  const std::uint64_t deleted = is_complete ? deletion.number : last_removed;
  row.deletion = {deleted, is_complete ? deletion.index : earlier.index};
  if (is_complete && earlier.index != 0) {
    replace(earlier.index);
  }
  if (earlier.sequence < row.newest.previous) {
    delete_runs_.bind(entity.stream, bytes_of_name(entity.name), detail::stored_bound(deleted))
        .step();
  }
  std::erase_if(row.newest.places,
                [&](const record_place& each) { return each.sequence <= deleted; });
  row.last = std::max(row.last, deleted);
  return is_complete;
}

std::uint64_t stream_entities::deleted_to(std::int64_t stream, std::string_view name) {
  return find(stream, name).row.deletion.sequence;
}

std::uint64_t stream_entities::deleted_to_by_filter(std::int64_t stream, std::string_view name) {
  deletion_filter& filter = filters_[stream];
  if (!filter.may_have_deletion(name)) {
    return 0;
  }
  if (std::optional<std::string>& learned = filter.learned_up_to()) {
    std::size_t count = 0;
    const bool is_complete = scan_rows(stream, std::string(*learned), [&](const named_row& each) {
      if (each.row.deletion.sequence != 0) {
        filter.add(each.name);
      }
      learned = each.name;
      return ++count < rows_learned_at_once;
    });
    if (is_complete) {
      learned.reset();
    }
  }
  return deleted_to(stream, name);
}

bool stream_entities::delete_some(std::int64_t stream, std::size_t bytes) {
  filters_.erase(stream);
  partial_sums_.erase(stream);
  constexpr std::size_t row_bytes = 512;  // a deletion takes about as long as so many of a chunk
  for (statement* const deletion : {&delete_some_runs_, &delete_some_entities_}) {
    deletion->bind(stream, detail::stored_bound(bytes / row_bytes + 1)).step();
    if (file_.changed_rows() != 0) {
      return true;
    }
  }
  return false;
}

event_page stream_entities::load(std::int64_t stream, std::string_view name, std::uint64_t previous,
                                 std::size_t count_max, step_deadline deadline) {
  const named_row entity = find(stream, name);
  previous = std::max(previous, entity.row.deletion.sequence);
  streams::entity_page_builder page(previous, count_max, entity.row.last);
  scan_places(entity, previous, [&](const record_place& place) {
    return page.add(*record_of(entity, place, streams::record_kind::events)) &&
           !deadline.has_passed();
  });
  return page.finish();
}

snapshot_result stream_entities::load_snapshot(std::int64_t stream, std::string_view name) {
  const named_row entity = find(stream, name);
  if (entity.row.snapshots.empty()) {
    return {};
  }
  const streams::record_ptr newest =
      record_of(entity, entity.row.snapshots.back(), streams::record_kind::snapshot);
  return {.newest = stored_snapshot{newest->number, newest->values.front()}};
}

bool stream_entities::scan_rows(std::int64_t stream, std::string_view previous,
                                const std::function<bool(const named_row&)>& take) {
  std::string next = find_nearest(stream, previous).row.next;
  execution row = following_.bind(stream, bytes_of_name(previous));
  while (!next.empty()) {
    if (!row.step() || name_of_bytes(row.bytes(2)) != next) {
      throw stream_damage(stream_table::entities, stream, "lost a row");
    }
    const byte_view content = checked_content({stream_table::entities, stream, 0, next}, row);
    named_row entity{stream, std::move(next), decode_entity(content)};
    if (!take(entity)) {
      return entity.row.next.empty();
    }
    next = std::move(entity.row.next);
  }
  return true;
}

std::optional<stored_type> stream_entities::type_of_last_event(const named_row& entity) try {
  const std::vector<record_place>& places = entity.row.newest.places;
  if (places.empty()) {
    return std::nullopt;
  }
  return record_of(entity, places.back(), streams::record_kind::events)->values.back().type;
} catch (const stream_damage&) {
  return std::nullopt;  // a load of the entity reports it
}

entity_page stream_entities::names(std::int64_t stream, const detail::list_request& request,
                                   step_deadline deadline) {
  const std::size_t count_max = request.count_max;
  entity_page page;
  (void)scan_rows(stream, request.previous, [&](const named_row& each) {
    if (page.entities.size() < count_max && each.row.last != 0 &&
        !each.name.starts_with(detail::claims_prefix)) {
      page.entities.push_back(each.name);
      if (request.with_last_types) {
        page.last_types.push_back(type_of_last_event(each));
      }
    }
    if (page.entities.size() < count_max && deadline.has_passed()) {
      page.status = streams::unfinished_query();
      page.entities.push_back(each.name);
      return false;
    }
    return page.entities.size() < count_max;
  });
  return page;
}

event_stream_page stream_entities::events(std::int64_t stream, std::uint64_t previous,
                                          std::uint64_t end, std::size_t count_max,
                                          step_deadline deadline) {
  streams::event_page_builder builder(previous, count_max);
  std::uint64_t stopped_at = 0;
  chunks_.scan(stream, previous, end, [&](const streams::record_ptr& record) {
    // Compaction has removed a record with one event if the event is deleted.
    const bool may_hide = record->values.size() > 1;
    if (record->kind == streams::record_kind::events &&
        !builder.add(*record, may_hide ? deleted_to_by_filter(stream, record->entity) : 0)) {
      return false;
    }
    stopped_at = record->index < end && deadline.has_passed() ? record->index : 0;
    return stopped_at == 0;
  });
  event_stream_page page = builder.finish();
  if (stopped_at != 0) {
    page.status = streams::unfinished_query();
    page.events.push_back({stopped_at, {}, 0, stored_value::of(0)});
  }
  return page;
}

stream_entities::named_row stream_entities::find_nearest(std::int64_t stream,
                                                         std::string_view name) {
  execution row = nearest_.bind(stream, bytes_of_name(name));
  if (row.step()) {
    named_row found{stream, std::string(name_of_bytes(row.bytes(2))), {}};
    found.row =
        decode_entity(checked_content({stream_table::entities, stream, 0, found.name}, row));
    found.checksum = static_cast<std::uint64_t>(row.number(1));
    if (found.name <= name && (found.row.next.empty() || name < found.row.next)) {
      return found;
    }
  }
  throw stream_damage(stream_table::entities, stream, "lost a row");
}

stream_entities::named_row stream_entities::find(std::int64_t stream, std::string_view name) {
  named_row found = find_nearest(stream, name);
  return found.name == name ? std::move(found) : named_row{stream, std::string(name), {}};
}

stream_entities::named_row& stream_entities::row_in_batch(std::string_view name) {
  const auto later = batch_.rows.lower_bound(name);
  if (later != batch_.rows.end() && later->first == name) {
    return later->second;
  }
  // NOLINTNEXTLINE(misc-const-correctness): `try_emplace` moves from it
  named_row found = find_nearest(batch_.stream, name);
  std::string key = found.name;
  named_row& stored = batch_.rows.try_emplace(later, std::move(key), std::move(found))->second;
  if (stored.name == name) {
    return stored;
  }
  named_row added{.stream = batch_.stream, .name = std::string(name), .row = {}, .is_new = true};
  return batch_.rows.emplace_hint(later, name, std::move(added))->second;
}

void stream_entities::write_batch() {
  for (auto each = batch_.rows.begin(); each != batch_.rows.end();) {
    named_row& entity = each->second;
    ++each;
    if (each != batch_.rows.end() && each->second.is_new) {
      each->second.row.next = std::exchange(entity.row.next, each->first);
    }
    write(entity);
  }
  batch_.rows.clear();
}

void stream_entities::write(const named_row& entity) {
  buffer_.clear();
  encode(buffer_, entity.row);
  const row_key key{stream_table::entities, entity.stream, 0, entity.name};
  const std::int64_t checksum = row_checksum(key, buffer_.view());
  put_.bind(entity.stream, bytes_of_name(entity.name), checksum, buffer_.view()).step();
  const std::uint64_t change = static_cast<std::uint64_t>(checksum) - entity.checksum;
  sum_change_ += change;
  if (const auto partial = partial_sums_.find(entity.stream);
      partial != partial_sums_.end() && entity.name < partial->second.next) {
    partial->second.sum += change;
  }
}

std::optional<std::uint64_t> stream_entities::sum_of(std::int64_t stream, step_deadline deadline) {
  const auto earlier = partial_sums_.extract(stream);
  const std::string first = earlier.empty() ? std::string() : earlier.mapped().next;
  std::uint64_t sum = earlier.empty() ? 0 : earlier.mapped().sum;
  for (execution row = all_rows_.bind(stream, bytes_of_name(first)); row.step();) {
    const std::string_view name = name_of_bytes(row.bytes(2));
    (void)checked_content({stream_table::entities, stream, 0, name}, row);
    if (deadline.has_passed() && name > first) {
      partial_sums_[stream] = {std::string(name), sum};
      return std::nullopt;
    }
    sum += static_cast<std::uint64_t>(row.number(1));
  }
  return sum;
}

void stream_entities::scan_places(const named_row& entity, std::uint64_t previous,
                                  const std::function<bool(const record_place&)>& take) {
  const auto takes_whole = [&](const event_run& run) {
    return std::ranges::all_of(run.places, [&](const record_place& place) {
      return place.sequence <= previous || take(place);
    });
  };
  while (previous < entity.row.newest.previous) {
    const event_run run = run_after(entity, previous);
    if (!takes_whole(run)) {
      return;
    }
    previous = run.places.back().sequence;
  }
  takes_whole(entity.row.newest);
}

event_run stream_entities::run_after(const named_row& entity, std::uint64_t previous) {
  execution row =
      find_run_.bind(entity.stream, bytes_of_name(entity.name), detail::stored_bound(previous));
  if (row.step()) {
    const auto last = static_cast<std::uint64_t>(row.number(2));
    event_run run =
        decode_run(checked_content({stream_table::runs, entity.stream, last, entity.name}, row));
    if (run.previous <= previous && !run.places.empty() && previous < run.places.back().sequence) {
      return run;
    }
  }
  throw stream_damage(stream_table::runs, entity.stream, "lost a row");
}

streams::record_ptr stream_entities::record_of(const named_row& entity, const record_place& place,
                                               streams::record_kind kind) {
  streams::record_ptr record = chunks_.record_at(entity.stream, place.index);
  const record_head head = record_head::of(*record);
  if (head.kind != kind || head.entity != entity.name || head.number != place.sequence) {
    throw stream_damage(stream_table::chunks, entity.stream, "an outdated row");
  }
  return record;
}

}  // namespace casty::sqlite
