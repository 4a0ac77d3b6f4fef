/// @file
/// The progress of a hand-off on the owner of a shard, and its time limits (decisions 52 and 54).
///
///     none --> stopping --(4.5 s)--> draining --> released: a new epoch ends the hand-off
///               |  ^  |                              ^
///               v  |  +------------------------------+
///            postponed
#pragma once

#include <cstdint>
#include <string>

#include "casty/core/duration.hpp"

namespace casty::sharding {

/// Lasts for one epoch. An attempt lasts from `begin` until the shard opens again or moves.
class hand_off {
 public:
  enum class step : std::uint8_t {
    none,
    postponed,  // the shard is open until the next attempt
    stopping,   // the entities get the messages that they may be waiting for
    draining,   // the entities get no more messages
    released,   // the entities have stopped
  };

  static constexpr duration stop_timeout = duration::seconds(5);
  /// Messages that are delivered later could be abandoned with their entity.
  static constexpr duration drain_after = duration::milliseconds(4500);

  [[nodiscard]] bool is_at(step expected) const noexcept { return step_ == expected; }
  [[nodiscard]] bool is_closing() const noexcept { return step_ >= step::stopping; }
  [[nodiscard]] bool waits_for_entities() const noexcept {
    return is_closing() && step_ != step::released;
  }
  /// 0 at the step `none`.
  [[nodiscard]] std::uint64_t new_owner() const noexcept { return new_owner_; }

  void begin(std::uint64_t new_owner) noexcept;
  void drain() noexcept { step_ = step::draining; }
  void release(std::uint64_t new_owner) noexcept;
  void cancel() noexcept;
  /// @returns  The delay until the next attempt, which differs between shards.
  [[nodiscard]] duration postpone(const std::string& shard_name, std::uint64_t epoch);

  void advance(duration time) noexcept { elapsed_ = elapsed_ + time; }
  /// An entity has stopped that was running when the attempt began.
  void record_progress() noexcept { last_progress_ = elapsed_; }

  /// The attempt has taken longer than entities need if nothing blocks them.
  [[nodiscard]] bool is_slow() const noexcept;
  /// The attempt makes no progress, and there is time for another one.
  [[nodiscard]] bool may_postpone() const noexcept;
  [[nodiscard]] bool delivers_own_messages() const noexcept;

 private:
  step step_ = step::none;
  std::uint64_t new_owner_ = 0;
  duration elapsed_ = {};        // in this attempt
  duration last_progress_ = {};  // a value of `elapsed_`
  unsigned postponements_ = 0;
  duration time_in_postponed_attempts_ = {};
};

}  // namespace casty::sharding
