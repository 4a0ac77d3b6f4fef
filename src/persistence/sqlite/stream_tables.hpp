/// @file
/// `stream_tables`: the stores and copies of a SQLite file, and the moves of their records from the
/// inbox to the other tables.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "persistence/sqlite/index_sums.hpp"
#include "persistence/sqlite/open_copy.hpp"
#include "persistence/sqlite/stream_catalog.hpp"
#include "persistence/sqlite/stream_chunks.hpp"
#include "persistence/sqlite/stream_entities.hpp"
#include "persistence/sqlite/stream_inbox.hpp"
#include "persistence/sqlite/stream_limits.hpp"

namespace casty::sqlite {

/// It keeps the catalog and the inbox in memory. All functions except the constructor run within a
/// transaction. If that fails after `has_changes`, discard the object.
///
/// @thread  One at a time.
class stream_tables {
 public:
  using open_copy = sqlite::open_copy;
  struct side_history {
    std::int64_t stream = 0;
    copy_row stored = {};
  };
  struct open_store {
    std::int64_t id = 0;  // in the catalog
    store_row stored = {};
    std::unordered_map<std::uint32_t, open_copy*> copies = {};  // by shard
    // By shard and number.
    std::map<std::pair<std::uint32_t, std::uint64_t>, side_history> histories = {};
    std::int64_t details_id = 0;  // in the catalog; 0: none
  };

  stream_tables(database& file, const stream_limits& limits);
  stream_tables(const stream_tables&) = delete;
  stream_tables& operator=(const stream_tables&) = delete;

  [[nodiscard]] const std::map<std::string, open_store, std::less<>>& stores() const noexcept {
    return stores_;
  }
  /// Null if there is none.
  [[nodiscard]] open_store* find_store(std::string_view type);
  [[nodiscard]] open_copy* find_copy(std::string_view type, std::uint32_t shard);
  [[nodiscard]] open_copy* find_stream(std::int64_t stream);
  /// Also of histories, and of erased copies.
  [[nodiscard]] bool has_stream(std::int64_t stream) const noexcept { return catalog_.has(stream); }
  [[nodiscard]] const std::string& type_of(const open_copy& copy) {
    return store_at(copy.stored.store).stored.type;
  }
  open_store& add_store(const store_row& store);
  [[nodiscard]] journal_status write(open_store& store, const streams::store_write& write);

  // Each of these moves the copy out of the inbox if the tables lack something that it promises.

  /// Has all records of the copy. With a deadline, some of them may still await their compaction.
  [[nodiscard]] stream_chunks& chunks_of(open_copy& copy, step_deadline deadline = {});
  /// Has all visible records of this entity, or else of the whole copy.
  [[nodiscard]] stream_entities& entities_of(open_copy& copy,
                                             std::optional<std::string_view> entity = {}) {
    return *try_entities_of(copy, entity, {});
  }
  /// Null if the index is not verified and complete by the deadline. The next call continues.
  [[nodiscard]] stream_entities* try_entities_of(open_copy& copy,
                                                 std::optional<std::string_view> entity,
                                                 step_deadline deadline);
  /// False if the index is still behind because of a large deletion.
  [[nodiscard]] bool apply_large_deletions(open_copy& copy, step_deadline deadline) {
    return copy.large_deletion == 0 || !backlog_.contains(copy.stream) || catch_up(copy, deadline);
  }

  /// True if an index should catch up between commits.
  [[nodiscard]] bool is_behind() const noexcept { return !backlog_.empty(); }
  /// Makes one step of that work. The streams take turns.
  void continue_indexing();

  /// Makes one step to verify the index of the next copy behind `stream`. After the last step of
  /// that copy, `stream` is its number.
  ///
  /// @returns  False if there is none.
  /// @throws   `stream_damage`.
  bool verify_next(std::int64_t& stream);
  [[nodiscard]] std::vector<stream_entities::repeat> take_repeats() noexcept {
    return entities_.take_repeats();
  }

  /// True if the copy has or had events of this entity.
  [[nodiscard]] bool has_entity(open_copy& copy, std::string_view entity);

  /// True if records may have been deleted since the last call.
  [[nodiscard]] bool take_deletions() noexcept { return std::exchange(has_deletions_, false); }
  /// Returns the streams for `purge`.
  [[nodiscard]] std::vector<std::int64_t> begin_purge();
  /// Applies the visible deletions of a stream, and moves it out of the inbox. Its rows in the
  /// inbox stay until their other streams have moved, too.
  ///
  /// @returns  False if the deadline has passed first. The next call continues.
  bool purge(std::int64_t stream, step_deadline deadline = {});

  [[nodiscard]] bool has_erased_streams() const noexcept { return !erased_.empty(); }
  /// Deletes some of their rows. An erasure leaves them, because there may be gigabytes.
  void delete_erased_rows();

  /// Writes the row of the inbox. Call it last in each transaction.
  void finish_transaction();
  [[nodiscard]] bool has_changes() const noexcept { return has_changes_; }
  void after_commit() noexcept { has_changes_ = false; }

 private:
  enum class indexing : std::uint8_t { now, when_due };
  struct oldest_entry {
    std::int64_t row;
    std::int64_t stream;
  };

  void restore(std::int64_t id, catalog_row row);
  void restore(std::int64_t row, const inbox_entry& entry);
  [[nodiscard]] open_store& store_at(std::int64_t id);
  open_copy& find_or_add_copy(open_store& store, std::uint32_t shard);
  open_copy& add_copy(open_store& store, std::int64_t stream, copy_row row);
  void add_types(const streams::stream_change& change);
  void apply(open_store& store, const streams::stream_change& change);
  void write_list(open_store& store, const streams::store_list& list);
  void erase_copy(open_store& store, std::uint32_t shard);
  void erase_stream(std::int64_t stream);
  void set_aside(open_store& store, const streams::stream_change& change);
  void take_back(open_store& store, const streams::stream_change& change);
  void salvage(open_store& store, std::uint32_t shard, const side_history& damaged);
  void change_records(open_copy& copy, const streams::stream_change& change);
  void truncate(open_copy& copy, const streams::stream_change& change);
  void mark_written(open_copy& copy, std::int64_t row);

  [[nodiscard]] step_deadline new_step() const noexcept {
    return {limits_.step_time, file_, limits_.step_reads_min};
  }
  // All indexing for the writes of a transaction shares one step.
  [[nodiscard]] step_deadline step_of_commit() noexcept {
    return commit_step_ = commit_step_.is_set() ? commit_step_ : new_step();
  }
  void note_large_deletions(open_copy& copy, const streams::stream_change& change);
  void move(open_copy& copy, indexing mode, step_deadline deadline = {});
  [[nodiscard]] bool catch_up(open_copy& copy, step_deadline deadline);
  void index_visible(open_copy& copy, step_deadline deadline, std::size_t work_min);
  [[nodiscard]] bool add_visible_records(open_copy& copy);
  [[nodiscard]] std::optional<std::uint64_t> index_sum_of(open_copy& copy);
  [[nodiscard]] bool verify(open_copy& copy, step_deadline deadline);
  [[nodiscard]] std::size_t move_large_changes();
  void move_oldest(std::size_t new_weight);
  // The copy that has the oldest entry in the inbox, or null. Deletes the rows before that entry.
  [[nodiscard]] open_copy* trim_inbox();
  void write_inbox_row();

  const database& file_;
  stream_limits limits_;
  streams::record_encoder encoder_;  // both have the types of the catalog
  streams::record_decoder decoder_;
  stream_catalog catalog_;
  stream_inbox inbox_;
  stream_chunks chunks_;
  stream_entities entities_;
  index_sums sums_;
  std::map<std::string, open_store, std::less<>> stores_;  // by type
  std::unordered_map<std::int64_t, open_copy> copies_;     // by stream
  std::vector<std::int64_t> erased_;                       // streams
  std::deque<oldest_entry> oldest_;    // by row; also of copies that have moved since
  std::vector<std::int64_t> changed_;  // streams; also those that have moved since
  wire::byte_buffer inbox_row_;        // keeps its capacity for the next commit
  std::size_t late_weight_ = 0;  // of the records that this transaction has indexed from chunks
  step_deadline commit_step_;
  std::set<std::int64_t> backlog_;  // streams; also those that are erased or damaged by now
  std::int64_t last_continued_ = 0;
  bool has_changes_ = false;
  bool has_deletions_ = false;
};

}  // namespace casty::sqlite
