/// @file
/// `stream_entities`: the tables that find the visible records of an entity, and their compaction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "persistence/sqlite/deletion_filter.hpp"
#include "persistence/sqlite/step_deadline.hpp"
#include "persistence/sqlite/stream_chunks.hpp"
#include "persistence/sqlite/stream_rows.hpp"
#include "persistence/store_requests.hpp"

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

  /// Begins a batch, which indexes the next records of a stream, and writes each row only once.
  ///
  /// @param work_min  So many records are indexed or removed even after the deadline.
  void begin_batch(std::int64_t stream, step_deadline deadline, std::size_t work_min);
  /// Makes a record visible, and removes the records that it replaces. All are in chunks.
  ///
  /// @returns  False if the deadline has passed. The next batch must then begin with this record.
  ///           Each batch makes some progress.
  [[nodiscard]] bool add(const record_head& record);
  /// Returns the change of the stream's sum.
  [[nodiscard]] std::uint64_t finish_batch();

  /// Adds the checksums of the rows of entities. Returns nothing if the deadline passes first. The
  /// next call then continues, and batches may run in between.
  [[nodiscard]] std::optional<std::uint64_t> sum_of(std::int64_t stream, step_deadline deadline);
  /// The sequence number up to which the events of an entity are removed.
  [[nodiscard]] std::uint64_t deleted_to(std::int64_t stream, std::string_view name);
  [[nodiscard]] std::vector<repeat> take_repeats() noexcept { return std::exchange(repeats_, {}); }
  /// Deletes about so many bytes of an erased stream. False if it had no rows.
  bool delete_some(std::int64_t stream, std::size_t bytes);

  // As in `stream_store`.
  [[nodiscard]] event_page load(std::int64_t stream, std::string_view name, std::uint64_t previous,
                                std::size_t count_max, step_deadline deadline = {});
  [[nodiscard]] snapshot_result load_snapshot(std::int64_t stream, std::string_view name);
  [[nodiscard]] entity_page names(std::int64_t stream, const detail::list_request& request,
                                  step_deadline deadline = {});
  /// @param end  Of the visible records.
  [[nodiscard]] event_stream_page events(std::int64_t stream, std::uint64_t previous,
                                         std::uint64_t end, std::size_t count_max,
                                         step_deadline deadline = {});

 private:
  struct named_row {
    std::int64_t stream;
    std::string name;
    entity_row row;
    std::uint64_t checksum = 0;  // as stored
    bool is_new = false;         // no other row names it yet
  };
  struct open_batch {
    std::int64_t stream = 0;
    step_deadline deadline = {};
    std::size_t work_min = 0;
    std::size_t replaced_max = 0;
    std::size_t work = 0;
    // Not yet written. With a new entity, it also has the stored row before that entity.
    std::map<std::string, named_row, std::less<>> rows = {};
  };
  struct partial_sum {
    std::string next;  // the sum covers the rows before this name
    std::uint64_t sum = 0;
  };

  // The entity, or else the one before it.
  [[nodiscard]] named_row find_nearest(std::int64_t stream, std::string_view name);
  // With an empty row if the stream does not have the entity.
  [[nodiscard]] named_row find(std::int64_t stream, std::string_view name);
  // Passes the rows after `previous` to `take`, until it returns false. True if none is left.
  bool scan_rows(std::int64_t stream, std::string_view previous,
                 const std::function<bool(const named_row&)>& take);
  // Nothing if the row itself does not have the place of that event, or the record is damaged.
  [[nodiscard]] std::optional<stored_type> type_of_last_event(const named_row& entity);
  // Like `deleted_to`, for each record of a long read.
  [[nodiscard]] std::uint64_t deleted_to_by_filter(std::int64_t stream, std::string_view name);
  [[nodiscard]] named_row& row_in_batch(std::string_view name);
  [[nodiscard]] bool is_batch_over() const noexcept;
  void replace(std::uint64_t index);
  void write_batch();
  void write(const named_row& entity);

  void add_events(named_row& entity, const record_head& events);
  void add_snapshot(entity_row& entity, const record_head& snapshot);
  [[nodiscard]] bool add_deletion(named_row& entity, const record_head& deletion);
  // Passes the places with events above `previous` to `take`, until it returns false.
  void scan_places(const named_row& entity, std::uint64_t previous,
                   const std::function<bool(const record_place&)>& take);
  [[nodiscard]] event_run run_after(const named_row& entity, std::uint64_t previous);
  [[nodiscard]] streams::record_ptr record_of(const named_row& entity, const record_place& place,
                                              streams::record_kind kind);

  database& file_;
  stream_chunks& chunks_;
  std::size_t places_per_run_;
  open_batch batch_;
  std::map<std::int64_t, partial_sum> partial_sums_;  // by stream
  std::map<std::int64_t, deletion_filter> filters_;   // of the streams whose events are read
  std::vector<std::uint64_t> replaced_;  // indexes of records that the batch has yet to remove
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
