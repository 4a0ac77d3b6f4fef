/// @file
/// The snapshots of one entity: where a recovery begins, and which events may be deleted.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "casty/persistence/detail/entity_base.hpp"
#include "casty/wire/detail/table_layouts.hpp"
#include "persistence/log/entity_log.hpp"

namespace casty::detail {

/// Counted for each record, so that limits also hold for many events without fields.
inline constexpr std::size_t record_overhead_bytes = 32;

/// With `deletes_events`, a snapshot becomes the only copy of the state. But the stored one may be
/// damaged, or come from a later program that has more fields. This class keeps track of that.
///
/// Invariants:
///  - An event is deleted only behind `keep` snapshots, of which this incarnation has read or saved
///    the newest two.
///  - A state that lacks a part of the stored data is never saved.
///  - An entity that began with an explicit snapshot saves no cache in its place, because events
///    may be missing before it. See snapshot_cache.hpp.
///  - A state that began with a discarded snapshot is never saved under the current label.
class entity_snapshots {
 public:
  /// The result of `restore`.
  struct start {
    std::uint64_t newest = UINT64_MAX;  // the sequence number of the newest snapshot, if known
    bool has_newest = false;            // the state is that snapshot, or there is none
    bool is_partial = false;
    bool is_unreadable = false;
  };

  /// Sets the state and the sequence number from the newest snapshot, if the entity can use it.
  [[nodiscard]] task<start> restore(entity_base& entity, entity_log& log);
  /// From now on, `restore` does not use a discarded snapshot.
  void refuse_provisional() noexcept { refuses_provisional_ = true; }
  /// Comes after the last event of the replay.
  void end_replay(const start& begun);
  /// Ends a replay at a gap, if the stream has lost events. False if the gap is an error.
  [[nodiscard]] task<bool> skip_gap(entity_base& entity, entity_log& log, const event_page& page);
  /// A later program has stored this value, and the state lacks a part of it.
  void become_partial(const entity_base& entity, const entity_log& log, const stored_type& stored);
  /// The event with this number has erased the state.
  void erased(std::uint64_t sequence) noexcept;

  /// The sequence number of the last snapshot that was saved, or has failed or was left out.
  [[nodiscard]] std::uint64_t last() const noexcept { return last_; }
  [[nodiscard]] bool is_partial() const noexcept { return is_partial_; }
  /// Whether the state began with a discarded snapshot.
  [[nodiscard]] bool is_provisional() const noexcept { return is_provisional_; }
  /// Whether the last recovery began with the state from the walk: see `rebuilt_snapshot`.
  [[nodiscard]] bool is_rebuilt() const noexcept { return is_rebuilt_; }
  void leave_out(const entity_log& log) noexcept { last_ = log.sequence(); }
  void count_bytes(std::size_t bytes) noexcept {
    bytes_to_pay_ -= static_cast<std::uint32_t>(std::min<std::size_t>(bytes, bytes_to_pay_));
  }
  /// A snapshot waits until the new records are as large as the last one.
  [[nodiscard]] bool is_worth_saving() const noexcept { return bytes_to_pay_ == 0; }
  /// Whether a default snapshot would cost less than the next replay. A record may cost a page of
  /// the file, and a snapshot two writes.
  [[nodiscard]] bool was_long_replay(const entity_base& entity,
                                     const entity_log& log) const noexcept {
    constexpr std::uint64_t records_min = 32;
    return log.sequence() - last_ >= records_min && has_default_snapshots(entity);
  }
  /// Saves the state, which includes the events up to `sequence`. Logs a failure, and returns it.
  [[nodiscard]] task<errc> save(entity_base& entity, entity_log& log, std::uint64_t sequence);
  void failed(const entity_log& log, std::string_view reason);

 private:
  [[nodiscard]] static bool has_default_snapshots(const entity_base& entity) noexcept;
  void set_size(const entity_base& entity, const stored_value& state) noexcept;
  /// Sets the state from the best source that stands for this snapshot, or leaves it initial.
  [[nodiscard]] task<void> begin_with(entity_base& entity, entity_log& log,
                                      stored_snapshot& newest);
  /// For a snapshot that the events can replace. False if it cannot be read.
  [[nodiscard]] bool load_provisionally(entity_base& entity, entity_log& log,
                                        stored_snapshot& snapshot);
  [[nodiscard]] task<void> load(entity_base& entity, entity_log& log,
                                const stored_snapshot& snapshot,
                                std::vector<wire::detail::table_layout> tables);
  /// For a snapshot that has been saved.
  [[nodiscard]] task<void> delete_old_events(const entity_base& entity, entity_log& log,
                                             std::uint64_t sequence);
  /// Adds the snapshots of earlier incarnations to `kept_`.
  [[nodiscard]] task<void> load_list(const entity_log& log);

  std::vector<std::uint64_t> kept_;  // sequence numbers of the newest ones, at most `keep`
  std::uint64_t last_ = 0;
  std::uint32_t bytes_to_pay_ = 0;
  bool is_partial_ = false;
  bool is_explicit_ = false;
  bool is_provisional_ : 1 = false;
  bool refuses_provisional_ : 1 = false;
  bool is_rebuilt_ : 1 = false;
};

}  // namespace casty::detail
