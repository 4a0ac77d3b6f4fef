/// @file
/// `replay_turn`: keeps the replay of a long history from delaying the starts of other entities.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "casty/core/duration.hpp"
#include "casty/core/task.hpp"
#include "persistence/log/storage_waits.hpp"

namespace casty::detail {

class ask_queue;

/// The moments at which a replay can still be cancelled.
enum class replay_moment : std::uint8_t {
  after_wait,  // its callers may have given up
  hand_off,    // its callers may be better served by the next owner
};
/// Returns whether the entity still needs its replay. An empty function stands for true.
using replay_demand = std::function<bool(replay_moment)>;

/// Lets the next owner of a closing shard handle the messages of a replaying entity. It does
/// nothing, and returns false, if one of them would be lost.
[[nodiscard]] bool leave_to_next_owner(cell* entity) noexcept;

/// The place of one replay in the pools of its type.
///
/// Each replay begins in the large pool, because its length is unknown. If many records remain
/// after a page, it moves to a small pool, where it goes to the end of the queue every second. A
/// closing shard cannot wait for that queue, so there a long replay is cancelled, or returns to the
/// large pool.
///
/// If its end is far away, the senders get their requests back, and learn
/// the expected wait. The replay keeps its place in the queue.
///
/// Invariant: a replay holds no place while it waits for another one.
///
/// @thread  The thread of the actor.
class replay_turn {
 public:
  /// @param places  Null: the actor has no limits.
  replay_turn(cell* actor, const storage_places* places, const replay_demand& is_needed) noexcept
      : actor_(actor), places_(places), is_needed_(&is_needed) {}
  replay_turn(const replay_turn&) = delete;
  replay_turn& operator=(const replay_turn&) = delete;
  ~replay_turn();

  /// Waits for the first place. False if the replay is cancelled.
  [[nodiscard]] task<bool> begin();
  /// Comes between two pages. False if the replay is cancelled.
  [[nodiscard]] task<bool> continue_with(std::uint64_t remaining_records);
  [[nodiscard]] bool is_long() const noexcept { return lane_ != lane::ordinary; }

 private:
  enum class lane : std::uint8_t { ordinary, throttled, before_hand_off };

  [[nodiscard]] task<void> queue_as_long();
  void end_turn() noexcept;
  /// Tells the shard actor how long the rest will take, by the pace of the turns so far.
  void estimate_work(std::uint64_t remaining_records) noexcept;
  /// By its progress so far, including the waits for a place.
  [[nodiscard]] bool is_slow(std::uint64_t remaining_records) const noexcept;
  [[nodiscard]] bool is_shard_closing() const noexcept;
  [[nodiscard]] bool is_needed(replay_moment moment) const;

  cell* actor_;
  const storage_places* places_;
  const replay_demand* is_needed_;
  place_pool::place place_;
  std::shared_ptr<ask_queue> asks_;  // the mailbox may have no ask left that leads to it
  std::optional<duration> turn_began_at_;
  duration in_ended_turns_;
  duration long_since_;
  std::uint64_t long_records_ = 0;  // that remained at that time
  lane lane_ = lane::ordinary;
};

}  // namespace casty::detail
