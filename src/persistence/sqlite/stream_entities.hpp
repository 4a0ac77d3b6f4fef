/// @file
/// `stream_entities`: the tables that find the visible records of an entity, and their compaction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persistence/sqlite/step_deadline.hpp"
#include "persistence/sqlite/stream_chunks.hpp"
#include "persistence/sqlite/stream_rows.hpp"

namespace casty::sqlite {

/// The row of an entity has the places of its newest events. Older places are in rows of runs. So
/// new events of many entities change only adjacent rows.
///
/// Each row names the next entity, and each stream has a row for the empty name. So a missing row
/// does not look like an entity without events.
///
/// @thread  One at a time.
class stream_entities {
 public:
  /// A record with events whose numbers the entity already had. It stays in its chunk, unindexed.
  struct repeat {
    std::int64_t stream;
    std::string entity;
    std::uint64_t sequence;
  };

  stream_entities(database& file, stream_chunks& chunks, std::size_t places_per_run);

  void begin_stream(std::int64_t stream);
  /// Makes the next records of a stream visible, and removes the records that they replace. They
  /// are in its chunks.
  ///
  /// @returns  The change of `sum_of`.
  std::uint64_t add(std::int64_t stream, std::span<const record_head> records);
  /// Reads all rows of entities, and adds their checksums.
  [[nodiscard]] std::uint64_t sum_of(std::int64_t stream);
  [[nodiscard]] std::vector<repeat> take_repeats() noexcept { return std::exchange(repeats_, {}); }
  /// Deletes about so many bytes of an erased stream. False if it had no rows.
  bool delete_some(std::int64_t stream, std::size_t bytes);

  // As in `stream_store`.
  [[nodiscard]] event_page load(std::int64_t stream, std::string_view name, std::uint64_t previous,
                                std::size_t count_max, step_deadline deadline = {});
  [[nodiscard]] snapshot_result load_snapshot(std::int64_t stream, std::string_view name);
  [[nodiscard]] entity_page names(std::int64_t stream, std::string_view previous,
                                  std::size_t count_max);
  /// @param end  Of the visible records.
  [[nodiscard]] event_stream_page events(std::int64_t stream, std::uint64_t previous,
                                         std::uint64_t end, std::size_t count_max);

 private:
  struct named_row {
    std::int64_t stream;
    std::string name;
    entity_row row;
    std::uint64_t checksum = 0;  // as stored
  };

  // The entity, or else the one before it.
  [[nodiscard]] named_row find_nearest(std::int64_t stream, std::string_view name);
  // With an empty row if the stream does not have the entity.
  [[nodiscard]] named_row find(std::int64_t stream, std::string_view name);
  [[nodiscard]] named_row find_or_link(std::int64_t stream, std::string_view name);
  void write(const named_row& entity);

  void add_events(named_row& entity, const record_head& events);
  void add_snapshot(entity_row& entity, const record_head& snapshot);
  void add_deletion(named_row& entity, const record_head& deletion);
  // Passes the places with events above `previous` to `take`, until it returns false.
  void scan_places(const named_row& entity, std::uint64_t previous,
                   const std::function<bool(const record_place&)>& take);
  [[nodiscard]] event_run run_after(const named_row& entity, std::uint64_t previous);
  [[nodiscard]] streams::record_ptr record_of(const named_row& entity, const record_place& place,
                                              streams::record_kind kind);

  database& file_;
  stream_chunks& chunks_;
  std::size_t places_per_run_;
  std::vector<std::uint64_t> replaced_;  // indexes of records that `add` has yet to remove
  std::uint64_t sum_change_ = 0;
  std::vector<repeat> repeats_;
  wire::byte_buffer buffer_;
  statement nearest_;
  statement following_;
  statement all_rows_;
  statement put_;
  statement find_run_;
  statement put_run_;
  statement delete_runs_;
  statement delete_some_entities_;
  statement delete_some_runs_;
};

}  // namespace casty::sqlite
