/// @file
/// `stream_store`: the copies that one node keeps of the streams of one replicated type.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/persistence/journal.hpp"
#include "persistence/streams/stream_record.hpp"

namespace casty::streams {

/// Stored data contains these numbers.
enum class change_kind : std::uint8_t {
  append = 0,     // the copy ends at `previous`, gets `records`, and then ends at `end`
  truncate = 1,   // removes the records behind `end`; none of them is confirmed in this copy
  erase = 2,      // the copy becomes empty
  set_aside = 3,  // the copy becomes empty, and the store keeps its content as a new `history`
  take_back = 4,  // `history` becomes the copy again, which must be empty
  discard = 5,    // deletes `history`, and leaves the copy as it is
};

struct stream_change {
  change_kind kind = change_kind::append;
  std::uint32_t shard = 0;
  std::uint64_t previous = 0;
  std::uint64_t end = 0;
  /// In ascending order. There are gaps where the primary has compacted its stream. An append
  /// without records, with `previous` equal to `end`, only sets `confirmed`.
  record_list records = {};
  /// Of the copy after the change. It never falls below a record that the copy has confirmed.
  stream_position confirmed = {};
  std::uint64_t history = 0;  // the last three kinds use only this field, and `shard`
};

struct store_write {
  std::vector<stream_change> changes = {};  // in order; a shard may have several
  std::optional<store_list> list = {};      // replaces the stored one
};

struct store_description {
  journal_status status = {};
  store_id id = 0;
  store_list list = {};
  std::map<std::uint32_t, copy_state> copies = {};         // by shard; empty copies may be missing
  std::map<std::uint32_t, side_histories> histories = {};  // by shard
  /// The copies that cannot be read until they are set aside or erased, with the reasons.
  std::map<std::uint32_t, std::string> damaged = {};
  /// If a new file has replaced a damaged one since the last description: the damage, and the new
  /// path of the old file.
  std::string file_damage = {};
  std::string kept_file = {};
};

/// Problems that a store reports apart from the results of its operations.
struct store_findings {
  /// A primary has stored an event number again, so its copy was wrong.
  struct repeated_event {
    std::uint32_t shard = 0;
    std::string entity = {};
    std::uint64_t sequence = 0;
  };

  bool has_damage = false;  // the next `describe` deals with it
  std::vector<repeated_event> repeats = {};
  /// Since the last complete check of its file, or else since the opening.
  std::uint64_t unchecked_seconds = 0;
};

struct stream_page {
  journal_status status = {};
  record_list records = {};
  /// The page has all records up to this index that the copy still has.
  std::uint64_t end = 0;
  bool is_last = false;  // `end` is the end of the copy
};

/// The status of a query that needs another step: see `stream_store::use_steps`.
[[nodiscard]] inline journal_status unfinished_query() { return {errc::timeout, "unfinished"}; }
[[nodiscard]] inline bool is_unfinished(const journal_status& status) {
  return status.failure == errc::timeout && status.detail == unfinished_query().detail;
}

/// A file begins to apply a deletion of so many events as soon as the deletion is visible.
inline constexpr std::uint64_t large_deletion_events = 256;
[[nodiscard]] inline bool may_be_large_deletion(const stream_record& record) noexcept {
  return record.kind == record_kind::deletion && record.number >= large_deletion_events;
}

/// A record is *visible* if the copy has it, and its index is not above `confirmed`. Entities,
/// projections and compaction see only visible records:
///
/// - Of the deletions of an entity, the one with the greatest number stays; of equal ones, the
///   latest. It hides the events up to that number, and removes records that have no others.
/// - A snapshot replaces one with the same sequence number. Then all but the `keep` snapshots with
///   the greatest sequence numbers are removed.
/// - The last sequence number of an entity is that of its last event, or of its deletion.
///
/// All functions return immediately, and reply once, from any thread. Operations run, and reply, in
/// the order of their calls. The reply to a write means that it is durable. Damaged data gives
/// `errc::corrupt`, never a wrong or a missing record.
///
/// @thread  One at a time.
class stream_store {
 public:
  stream_store() = default;
  stream_store(const stream_store&) = delete;
  stream_store& operator=(const stream_store&) = delete;
  virtual ~stream_store() = default;

  /// Comes before all other operations, and again after one has failed.
  ///
  /// @param new_id  For a store that has no id yet. The reply waits until the id is durable.
  virtual void describe(store_id new_id, reply_to<store_description> done) = 0;
  /// Makes all changes, or none. Fails with conflict if an append does not begin at the end of its
  /// copy, or if a truncation would remove a visible record. So does `set_aside` for a history that
  /// the shard has, and `take_back` for a history that it lacks; `discard` then does nothing.
  /// For a damaged copy, `take_back` keeps only the records that can be read.
  /// A write with a list syncs the file, also if it changes nothing.
  virtual void write(store_write changes, reply_to<journal_status> done) = 0;
  /// Returns the records with an index above `previous`, visible or not, as long as their
  /// `bytes_of` fit into `bytes_max`. The first record always fits.
  virtual void read(std::uint32_t shard, std::uint64_t previous, std::size_t bytes_max,
                    reply_to<stream_page> done) = 0;

  // As in `event_journal`, for the visible records of one shard.

  /// Fails with conflict if the journal has events of this entity outside of streams.
  virtual void load(std::uint32_t shard, std::string_view entity, std::uint64_t previous,
                    std::size_t count_max, reply_to<event_page> done) = 0;
  /// Like `load`, but a file ends the page after a few milliseconds: see `stepping_journal`.
  virtual void load_step(std::uint32_t shard, std::string_view entity, std::uint64_t previous,
                         std::size_t count_max, reply_to<event_page> done) {
    load(shard, entity, previous, count_max, std::move(done));
  }
  virtual void load_snapshot(std::uint32_t shard, std::string_view entity,
                             reply_to<snapshot_result> done) = 0;
  virtual void entities(std::uint32_t shard, std::string_view previous, std::size_t count_max,
                        reply_to<entity_page> done) = 0;
  /// Like `entities`, but a file also fills `entity_page::last_types`.
  virtual void entities_with_types(std::uint32_t shard, std::string_view previous,
                                   std::size_t count_max, reply_to<entity_page> done) {
    entities(shard, previous, count_max, std::move(done));
  }
  /// Like `event_journal::read`. The position of an event is its index.
  virtual void events(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
                      reply_to<event_stream_page> done) = 0;

  /// Copies the journal to a new file, in which the stores have new ids. Other operations continue
  /// meanwhile, so its reply is not in their order. Fails with bad_argument for a store in memory,
  /// and if `path` exists.
  virtual void backup(const std::string& path, store_id new_id, reply_to<journal_status> done) = 0;

  /// The moving average of the time that a read occupies the store, without its wait in the queue.
  /// Zero if the store does not measure it. Does not wait for the disk.
  [[nodiscard]] virtual duration usual_read_time() const noexcept { return {}; }
  /// Returns damage and repetitions once. Does not wait for the disk.
  [[nodiscard]] virtual store_findings take_findings() { return {}; }

  /// Limits each later query to a few milliseconds. Returns false if the store has no such mode.
  ///
  /// - `read` may return a shorter page, and records that compaction has yet to remove.
  /// - The other queries may reply with `unfinished_query`, which is not a failure of the store.
  ///   The caller repeats the query, and each repetition makes progress.
  /// - If such a reply of `entities` or `events` has entries, the last one is only a cursor, behind
  ///   which the caller continues. The entries before it are results.
  [[nodiscard]] virtual bool use_steps() noexcept { return false; }
  /// A query that succeeds when the visible large deletions of a shard have removed their records.
  /// Call it only if `use_steps` has returned true.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep it
  virtual void await_deletions(std::uint32_t /*shard*/, reply_to<journal_status> done) {
    done.tell({});
  }
};

enum class store_medium : std::uint8_t {
  memory,
  file,
  unsynced_file,  // a crash of the machine may lose its last writes
};

/// The kinds of data in a journal.
struct journal_contents {
  struct replicated_type {
    std::string name = {};
    std::uint32_t num_shards = 0;
    bool has_entities = false;  // confirmed or not
    bool is_data = false;       // they are shards of distributed data
    bool has_peers = false;     // its list has other stores, which may have entities
    std::string sample = {};    // the name of one entity
  };

  std::vector<replicated_type> replicated = {};
  bool has_plain_events = false;         // other than those of casty itself
  std::vector<std::string> claims = {};  // "SYSTEM/TYPE" of the types that ran without replicas
  /// Some plain entities whose names begin differently, from the time when the file was opened.
  std::vector<std::string> plain_samples = {};
  std::string damage = {};  // if it is not empty, the other fields are incomplete

  /// Null if the journal has no store of this type.
  [[nodiscard]] const replicated_type* find(std::string_view type) const noexcept {
    const auto found = std::ranges::find(replicated, type, &replicated_type::name);
    return found == replicated.end() ? nullptr : &*found;
  }
  [[nodiscard]] bool may_have_data_of(std::string_view type) const noexcept {
    return has_plain_events || !damage.empty() ||
           (find(type) != nullptr && find(type)->has_entities);
  }
};

/// The part of a journal that keeps streams: see `journal_access::streams_of`.
///
/// @thread  Any.
class stream_source {
 public:
  [[nodiscard]] virtual store_medium medium() const noexcept = 0;
  /// Does not wait for the disk. Empty for a journal in memory.
  [[nodiscard]] virtual journal_contents contents() { return {}; }
  /// Opens the store of a type, which keeps the journal alive. A file has one store for each type.
  /// A journal in memory returns a store that is not in use, or else a new one.
  ///
  /// @throws  `casty::error` with bad_argument if the store has another number of shards, or if the
  ///          store of a file is in use.
  [[nodiscard]] virtual std::shared_ptr<stream_store> open(std::string_view type,
                                                           std::uint32_t num_shards) = 0;

  // A note is a fact about a type that belongs to this node's file, and is not replicated. These
  // functions do not wait for the disk. A journal in memory keeps no notes.

  [[nodiscard]] virtual std::optional<stored_value> note(const std::string& /*name*/) { return {}; }
  /// The note is durable before any later write. If writing fails, it is lost.
  virtual void save_note(const std::string& /*name*/, const stored_value& /*content*/) {}
  /// Includes the labels of all values that were stored after a note. Nothing if they are unknown.
  [[nodiscard]] virtual std::optional<std::vector<stored_type>> labels_since(
      const std::string& /*note*/) {
    return {};
  }

  /// Entities that name this journal have their events in streams, which its `read` omits.
  void note_hidden_events() noexcept { hides_events_ = true; }
  /// True for the first caller after `note_hidden_events`.
  [[nodiscard]] bool take_warning() noexcept {
    return hides_events_ && !has_warned_.exchange(true);
  }

 protected:
  ~stream_source() = default;

 private:
  std::atomic<bool> hides_events_ = false;
  std::atomic<bool> has_warned_ = false;
};

}  // namespace casty::streams
