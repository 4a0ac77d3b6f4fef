/// @file
/// `open_copy`: the state that the writer of a SQLite file keeps in memory for the copy of a shard.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "persistence/derived_snapshots.hpp"
#include "persistence/sqlite/index_lag.hpp"
#include "persistence/sqlite/stream_inbox.hpp"
#include "persistence/sqlite/stream_rows.hpp"
#include "persistence/streams/change_rules.hpp"

namespace casty::sqlite {

struct open_copy {
  std::int64_t stream = 0;
  copy_row stored = {};  // but its `state` includes the inbox
  std::uint64_t chunks_end = 0;
  index_lag lag = {};                           // covers the chunks behind `stored.indexed`
  std::uint64_t deletions_end = 0;              // no later record is a deletion or a snapshot
  std::uint64_t purge_due_end = 0;              // the same, but derived snapshots do not count
  std::optional<std::uint64_t> index_sum = {};  // see `index_sums`; empty until it is needed
  bool is_verified = false;                     // the rows of its entities had this sum
  bool is_damaged = false;                      // its rows are not read, and it is not indexed
  bool is_awaited = false;                      // a query waits until the index has caught up
  std::uint64_t large_deletion = 0;  // the index of the last one; 0 once the index has caught up
  std::optional<std::uint64_t> purge_end = {};  // the running purge indexes up to here

  streams::record_list inbox = {};  // the records behind `chunks_end`
  std::size_t inbox_weight = 0;
  std::int64_t oldest_row = 0;  // in the table of the inbox; 0: none

  // The rest belongs to the current transaction, and is not yet in any table.
  std::size_t written_records = 0;  // of `inbox`
  std::uint64_t written_end = 0;
  bool is_changed = false;
};

inline void append_in_memory(open_copy& copy, const streams::stream_change& change) {
  streams::apply_to_state(copy.stored.state, change);
  if (change.kind == streams::change_kind::append) {
    for (const streams::record_ptr& record : change.records) {
      copy.inbox.push_back(record);
      copy.inbox_weight += inbox_weight(*record);
      if (record->kind == streams::record_kind::snapshot ||
          record->kind == streams::record_kind::deletion) {
        copy.deletions_end = record->index;
        if (record->values.empty() || !detail::is_derived_snapshot(record->values.front())) {
          copy.purge_due_end = record->index;
        }
      }
    }
  }
}

[[nodiscard]] inline std::span<const streams::record_ptr> unwritten_records(const open_copy& copy) {
  return std::span(copy.inbox).subspan(copy.written_records);
}

[[nodiscard]] inline std::size_t records_up_to(const streams::record_list& records,
                                               std::uint64_t index) {
  const auto later = std::ranges::partition_point(
      records, [index](const streams::record_ptr& each) { return each->index <= index; });
  return static_cast<std::size_t>(later - records.begin());
}

// Of the visible records that are in chunks.
[[nodiscard]] inline std::uint64_t visible_chunks_end(const open_copy& copy) noexcept {
  return std::min(streams::visible_end(copy.stored.state), copy.chunks_end);
}

/// The visible records in the inbox.
[[nodiscard]] inline std::span<const streams::record_ptr> visible_inbox(const open_copy& copy) {
  return std::span(copy.inbox)
      .first(records_up_to(copy.inbox, streams::visible_end(copy.stored.state)));
}

/// True if the index may lack a visible record of this entity, or else of any entity.
[[nodiscard]] inline bool index_lacks(const open_copy& copy,
                                      std::optional<std::string_view> entity = {}) {
  if (!entity || copy.stored.indexed >= streams::visible_end(copy.stored.state)) {
    return copy.stored.indexed < streams::visible_end(copy.stored.state);
  }
  const auto is_of_entity = [name = *entity](const streams::record_ptr& record) {
    return record->entity == name;
  };
  return std::ranges::any_of(visible_inbox(copy), is_of_entity) ||
         (copy.stored.indexed < visible_chunks_end(copy) && copy.lag.may_have(*entity));
}

/// Call it when a move has indexed all visible records, before it clears the inbox.
inline void note_complete_index(open_copy& copy) {
  copy.stored.indexed = streams::visible_end(copy.stored.state);
  copy.is_awaited = false;
  if (copy.large_deletion <= copy.stored.indexed) {
    copy.large_deletion = 0;
  }
  if (copy.chunks_end <= copy.stored.indexed) {
    copy.lag = {};
    copy.lag.add(std::span(copy.inbox).subspan(visible_inbox(copy).size()));
  }
}

}  // namespace casty::sqlite
