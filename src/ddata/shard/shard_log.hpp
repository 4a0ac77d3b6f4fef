/// @file
/// The events of a data shard: its changes, and the checkpoints that replace earlier events. This
/// class decides what is written and deleted, and has no I/O.
///
/// - `casty.data` has a record with the epoch, and the changes.
/// - `casty.data_part` is one record with a part of a checkpoint. Its number counts from 0, and its
///   mark is 1 for the last part.
///
/// The oldest event is event 1, or the first part of a complete checkpoint. Only a partial copy
/// has gaps. Behind a gap, the replay skips all events up to the next complete checkpoint.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "ddata/shard/shard_state.hpp"

namespace casty::ddata {

/// The usual size of a part of a checkpoint. A replay accepts any size.
inline constexpr std::size_t part_bytes = std::size_t{1} << 20U;

/// The event `casty.data_part`.
[[nodiscard]] stored_value checkpoint_part(std::uint64_t number, bool is_last,
                                           std::string_view bytes);
/// The name of a shard's events in the journal.
[[nodiscard]] inline std::string entity_of_shard(const std::string& prefix, std::uint32_t shard) {
  return prefix + '/' + std::to_string(shard);
}

class shard_log {
 public:
  explicit shard_log(shard_state& state) noexcept : state_(&state) {}

  /// Takes the stored events in order. False if the event is not of a data shard.
  ///
  /// @throws  `casty::error` with corrupt or unknown_type.
  [[nodiscard]] bool replay(const stored_value& event, std::uint64_t sequence);
  /// Whether the replayed events have a gap, or do not begin with a complete checkpoint.
  [[nodiscard]] bool has_gaps() const noexcept { return has_gaps_ || is_restoring_; }
  /// @param accepts_gaps  The caller replaces the events with a checkpoint, before any change.
  /// @throws              `casty::error` with corrupt for gaps that are not accepted.
  void end_replay(std::uint64_t epoch, bool accepts_gaps = false);

  /// The buffer for the changes of the state.
  [[nodiscard]] std::string& changes();
  /// The event that has the last change. A reply may leave when it is confirmed.
  [[nodiscard]] std::uint64_t last_change() const noexcept {
    return open_.empty() ? last_change_ : last_event_ + 1;
  }
  [[nodiscard]] std::uint64_t confirmed() const noexcept { return confirmed_; }

  /// Whether events wait, and no write is under way.
  [[nodiscard]] bool can_write() const noexcept {
    return in_flight_ == 0 && (!open_.empty() || !waiting_.empty());
  }
  [[nodiscard]] std::vector<stored_value> begin_write();
  /// Returns the sequence number up to which events can be deleted now, or 0.
  [[nodiscard]] std::uint64_t end_write() noexcept;
  /// The next writes store the whole state. No change may be open.
  void add_checkpoint();
  /// Adds a checkpoint, unless the events end with one, or there are none. It counts as a change.
  void drop_history();

 private:
  void replay_part(const record& part, bool is_part);
  void add_event(stored_value event);
  void seal();
  [[nodiscard]] bool is_checkpoint_due() const noexcept;
  void note_checkpoint(std::size_t bytes) noexcept;

  shard_state* state_;
  std::uint64_t epoch_ = 0;

  std::string open_;  // changes of the next event
  std::deque<stored_value> waiting_;
  std::size_t in_flight_ = 0;  // events
  std::uint64_t confirmed_ = 0;
  std::uint64_t last_event_ = 0;
  std::uint64_t last_change_ = 0;

  // From the first part of the newest checkpoint on; after a recovery, from the oldest event on.
  std::uint64_t stored_events_ = 0;
  std::size_t stored_bytes_ = 0;
  std::size_t other_state_bytes_ = 0;   // of that checkpoint, beyond `data_bytes`
  std::uint64_t checkpoint_first_ = 0;  // of the checkpoint that is being written; 0: none
  std::uint64_t checkpoint_last_ = 0;

  bool is_restoring_ = false;
  bool has_gaps_ = false;
  std::uint64_t restored_parts_ = 0;
  std::string restored_;
};

}  // namespace casty::ddata
