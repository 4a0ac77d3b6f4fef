/// @file
/// The progress of a hand-off on the owner of a shard, and its time limits (decisions 52, 54 and
/// 98).
///
///     none --> probing --> stopping --(4.5 s)--> draining --(5 s)--> ending
///                           |    ^ ^                 |
///                           v    | +--- waiting <----+ a backlog, in a leave or a drain
///                          postponed
///
/// The shard is `released` as soon as it is closing and has no entity. A new epoch then ends the
/// hand-off. A move for balance that meets a backlog goes back to `none`.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "casty/core/duration.hpp"

namespace casty::sharding {

/// Lasts for one epoch. An attempt lasts from `begin` until the shard opens again or moves.
class hand_off {
 public:
  enum class step : std::uint8_t {
    none,
    probing,    // the shard is open, and markers show whether a backlog stands
    postponed,  // the shard is open until the next attempt
    stopping,   // the entities get the messages that they may be waiting for
    waiting,    // slow entities finish their backlog, and the other ones serve
    draining,   // the entities get no more messages, and markers follow the last ones
    ending,     // the entities that keep themselves busy are stopped
    released,   // the entities have stopped
  };

  static constexpr duration stop_timeout = duration::seconds(5);
  /// The markers have the remaining time to pass.
  static constexpr duration drain_after = duration::milliseconds(4500);
  static constexpr duration probe_timeout = duration::seconds(3);
  static constexpr duration end_timeout = duration::seconds(1);

  [[nodiscard]] bool is_at(step expected) const noexcept { return step_ == expected; }
  [[nodiscard]] bool is_closing() const noexcept { return step_ >= step::stopping; }
  [[nodiscard]] bool waits_for_entities() const noexcept {
    return is_closing() && step_ != step::released;
  }
  /// The shard is closing, but still delivers some messages.
  [[nodiscard]] bool delivers_some() const noexcept {
    return step_ == step::stopping || step_ == step::waiting;
  }
  /// 0 at the step `none`.
  [[nodiscard]] std::uint64_t new_owner() const noexcept { return new_owner_; }

  void probe(std::uint64_t new_owner) noexcept;
  void begin(std::uint64_t new_owner) noexcept;
  void drain() noexcept { step_ = step::draining; }
  void end() noexcept { step_ = step::ending; }
  void wait() noexcept { step_ = step::waiting; }
  /// From now on, the messages of this entity wait for the next owner.
  void hold(const std::string& id) { held_.insert(id); }
  [[nodiscard]] bool holds(const std::string& id) const { return held_.contains(id); }
  /// Gives up a move for balance. Returns the time until `end_rest`, which doubles with each call.
  [[nodiscard]] duration rest() noexcept;
  [[nodiscard]] bool rests() const noexcept { return is_resting_; }
  void end_rest() noexcept { is_resting_ = false; }
  /// True at the first call: the hand-off has a limit from now on.
  [[nodiscard]] bool begin_limit() noexcept { return !std::exchange(has_limit_, true); }
  void pass_limit() noexcept { is_overdue_ = has_limit_; }
  [[nodiscard]] bool is_overdue() const noexcept { return is_overdue_; }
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
  std::set<std::string> held_;
  duration last_rest_ = {};
  bool is_resting_ = false;
  bool has_limit_ = false;
  bool is_overdue_ = false;
};

}  // namespace casty::sharding
