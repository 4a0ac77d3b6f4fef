/// @file
/// `entity_log`: the stored events of one name, for the actor that writes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/persistence/detail/journal_client.hpp"
#include "persistence/log/deletion_range.hpp"
#include "persistence/log/log_place.hpp"
#include "persistence/log/replay_turn.hpp"
#include "persistence/log/storage_waits.hpp"
#include "persistence/log/timed_calls.hpp"
#include "runtime/messaging/dead_letters.hpp"

namespace casty::detail {

/// Entities, data shards and wake lists all keep a state that follows from their events. After a
/// failed write or a new epoch, the journal may have other events than the state. The log notices
/// that, and runs the recovery. It knows neither the state nor the kind of its `log_place`.
///
/// ```text
/// closed --> replaying --> ready <--> writing --> in_doubt      `recover` begins in any phase
/// ```
///
/// Invariants:
///  - One append is open at most.
///  - In the phase `ready`, `sequence` is the number of the last event in the journal.
///  - Nothing is appended between a failure and the end of the next recovery.
///
/// Unless a function returns the failure of the journal, it throws it as a `casty::error`.
///
/// @thread  The thread of the actor.
class entity_log {
 public:
  /// Applies an event to the state. False if the event has an unknown type.
  using event_reader = std::function<bool(const stored_value& event, std::uint64_t sequence)>;

  /// `id` and `named` outlive the log.
  entity_log(cell* actor, const std::string& id, const journal& named) noexcept;
  entity_log(const entity_log&) = delete;
  entity_log& operator=(const entity_log&) = delete;

  [[nodiscard]] cell* actor() const noexcept { return actor_; }
  [[nodiscard]] const std::string& id() const noexcept { return *id_; }
  /// The stream of a shard may replace it.
  [[nodiscard]] const journal& named_journal() const noexcept { return *named_; }
  /// The journal that has the events. Calls of it are neither fenced nor measured.
  [[nodiscard]] const journal& store() const noexcept { return place_->store(*this); }
  [[nodiscard]] std::uint64_t sequence() const noexcept { return sequence_; }
  /// Of the last recovery.
  [[nodiscard]] const log_admission& admitted() const noexcept { return admitted_; }
  /// False if the actor must recover. It stays true during an append.
  [[nodiscard]] bool is_current() const noexcept {
    return (phase_ == phase::ready || phase_ == phase::writing) &&
           place_->has_epoch(admitted_.epoch);
  }
  /// False if another member may run the entity already.
  [[nodiscard]] bool has_lease() const noexcept { return place_->has_lease(); }
  /// An export reads the log, so snapshots and deletions must wait.
  [[nodiscard]] bool is_frozen() const noexcept { return place_->is_frozen(); }
  /// An append from before the recovery may still arrive, until a later one has.
  [[nodiscard]] bool may_have_late_write() const noexcept {
    return !has_appended_ && place_->has_late_writes();
  }
  /// Of the shard whose storage has the events; otherwise null.
  [[nodiscard]] const wake_host* wakes() const noexcept { return place_->wakes(); }

  /// Opens the log, and calls `replay` to rebuild the state. In a shard, it repeats both while the
  /// journal is unavailable. Then it calls `recovered`, whose failure is one of the recovery.
  ///
  /// @param is_needed  If it cancels the replay, the log stays closed.
  [[nodiscard]] task<void> recover(std::function<task<void>()> replay,
                                   std::function<void()> recovered,
                                   replay_demand is_needed = nullptr);
  /// The state does not match the journal any more.
  void close() noexcept { phase_ = phase::closed; }

  // For `replay`. It begins with the sequence number 0.
  /// For events that replace earlier ones, so that the oldest event that is left is a beginning.
  [[nodiscard]] task<void> replay_from_oldest(event_reader reader);
  [[nodiscard]] pending<snapshot_result> load_snapshot() const;
  [[nodiscard]] pending<event_page> load(std::uint64_t previous, std::size_t count_max) const;
  /// Loads the oldest event that is left.
  [[nodiscard]] pending<event_page> load_oldest() const { return load(0, 1); }
  [[nodiscard]] pending<event_page> load_next() const { return load_after(sequence_); }
  [[nodiscard]] pending<event_page> load_after(std::uint64_t previous) const {
    return load(previous, events_a_page);
  }
  /// The state includes all events up to this one.
  void continue_after(std::uint64_t sequence) noexcept;
  [[nodiscard]] bool has_gap_before(const event_page& page) const noexcept;
  /// Returns false after the last page. A gap before the page is an error.
  [[nodiscard]] bool apply(const event_page& page, const event_reader& reader);
  /// Comes after each page but the last one, and lets the replays of other entities pass. A
  /// cancelled replay ends here with an exception, which `recover` catches.
  [[nodiscard]] task<void> yield_replay(std::uint64_t last);
  [[nodiscard]] bool is_long_replay() const noexcept { return turn_->is_long(); }

  /// Too many writes of the type are open. A handler should await `place_to_write` first.
  [[nodiscard]] bool lacks_place() const noexcept {
    return places_ != nullptr && places_->writes->is_full(places_->shard);
  }
  [[nodiscard]] place_wait place_to_write() const {
    return {actor_, *places_->writes, places_->shard};
  }
  /// Keep it while an append is awaited.
  [[nodiscard]] open_write count_write() const { return {actor_, places_}; }
  /// A snapshot that stores many records again should be left to a later command otherwise.
  [[nodiscard]] bool admits_large_snapshot() const noexcept {
    return places_ == nullptr || !places_->large_snapshots->is_full(places_->shard);
  }
  /// Keep it while such a snapshot is saved.
  [[nodiscard]] place_pool::place count_large_snapshot() const {
    return places_ == nullptr ? place_pool::place()
                              : places_->large_snapshots->take(places_->shard);
  }
  /// See `log_place`.
  [[nodiscard]] journal_status check_size(const std::vector<stored_value>& events,
                                          std::size_t more_bytes) const {
    return place_->check_size(*this, events, more_bytes);
  }
  [[nodiscard]] pending<journal_status> append(std::vector<stored_value>& events,
                                               append_options options = {});
  /// False if the append has failed. `reply` then has the reason.
  ///
  /// @param is_new  False for records that were only stored again. An export need not have them.
  [[nodiscard]] bool try_end_append(result<journal_status>& reply, bool is_new = true);
  void end_append(result<journal_status>&& reply);

  [[nodiscard]] pending<journal_status> save_snapshot(const std::function<stored_snapshot()>& make,
                                                      std::uint32_t keep) const;
  /// A note is a snapshot under the name of the log with a prefix. It is only valid in its journal.
  [[nodiscard]] pending<snapshot_result> load_note(std::string_view prefix) const;
  /// Replaces the note, unless that has a higher number.
  void save_note(std::string_view prefix, stored_snapshot note,
                 reply_to<journal_status> done = ignored) const;
  /// Does not wait for the journal. An export or a projection may postpone the deletion.
  void delete_events(std::uint64_t sequence) const { place_->delete_events(*this, sequence); }
  /// The same without a wait for projections. It may be lost, so repeat it while records are left.
  void delete_erased(std::uint64_t sequence) const { place_->delete_erased(*this, sequence); }
  /// The records up to `sequence` that the journal may still have.
  [[nodiscard]] task<deletion_range> range_to(std::uint64_t sequence,
                                              std::string_view activity) const;
  // These three calls ignore exports, and count in no metric.
  [[nodiscard]] task<void> delete_now(std::uint64_t sequence, std::string_view activity) const;
  [[nodiscard]] task<void> replace_snapshots(stored_snapshot snapshot,
                                             std::string_view activity) const;
  /// Lets the next event be above `sequence`. Only for a stream with the `gaps_mark`.
  [[nodiscard]] task<void> skip_to(std::uint64_t sequence) const;

  /// See storage_host.hpp. 0 if the mark is absent, or if the log is not in a stream.
  [[nodiscard]] task<std::uint64_t> epoch_of_mark(std::string_view mark) const {
    return place_->epoch_of_mark(*this, mark);
  }
  /// Ends a call of the journal, and returns its reply.
  ///
  /// @param activity  Begins the text of the error.
  template <class Reply>
  Reply checked(result<Reply>&& reply, std::string_view activity) const {
    end_timed(actor_, reply);
    try {
      return settled_reply(std::move(reply), {*id_, sequence_, activity});
    } catch (const error& failure) {
      place_->call_failed(*this, failure);
      throw storage_failure(failure);
    }
  }

 private:
  enum class phase : std::uint8_t { closed, replaying, ready, writing, in_doubt };

  [[nodiscard]] task<void> choose_place();
  [[nodiscard]] task<bool> open_and_replay(const std::function<task<void>()>& replay,
                                           const replay_demand& is_needed, unsigned& own_outages);

  cell* actor_;
  const std::string* id_;
  const journal* named_;
  std::shared_ptr<const log_place> place_;  // keeps the token of its shard
  const storage_places* places_ = nullptr;  // null: the actor has no limits
  replay_turn* turn_ = nullptr;             // valid only during `replay`
  log_admission admitted_;
  std::uint64_t sequence_ = 0;
  std::uint32_t appended_ = 0;  // events of the open append
  phase phase_ = phase::closed;
  bool has_appended_ = false;  // since the recovery
};

}  // namespace casty::detail
