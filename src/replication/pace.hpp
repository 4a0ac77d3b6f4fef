/// @file
/// The record of something that may be slow: a peer, or this node's disk.
///
/// A slow one steps back, and returns after a *trial*, in which nobody waits for it and it
/// is not late. The trial lasts 1 s, doubles with each relapse up to 30 s, and is reset after 5
/// quiet minutes.
#pragma once

#include <algorithm>
#include <cstdint>

#include "replication/ticks.hpp"

namespace casty::replication {

/// All times are ticks.
class pace {
 public:
  /// @param patience  It is slow after it has been late, again and again, for this time.
  explicit constexpr pace(duration patience) noexcept : patience_(ticks_in(patience)) {}

  /// An operation that has been open for `age` is late.
  void late(std::uint64_t now, std::uint64_t age) noexcept {
    const std::uint64_t began_at = now - std::min(age, now);
    if (late_at_ == 0 || began_at > late_at_ + pause_max) {
      late_since_ = began_at;
    }
    late_at_ = now;
    if (is_slow(now) || is_on_trial(now)) {
      fail(now);
    }
  }
  /// Begins a trial, or begins the open one again.
  void fail(std::uint64_t now) noexcept {
    if (!is_on_trial(now)) {
      const bool is_relapse = trial_ends_at_ != 0 && now < trial_ends_at_ + quiet_time;
      trial_length_ = is_relapse ? std::min(2 * trial_length_, trial_max) : trial_min;
    }
    trial_ends_at_ = now + trial_length_;
  }

  [[nodiscard]] bool is_slow(std::uint64_t now) const noexcept {
    return late_at_ >= late_since_ + patience_ && now <= late_at_ + pause_max;
  }
  [[nodiscard]] bool is_on_trial(std::uint64_t now) const noexcept { return now <= trial_ends_at_; }

 private:
  static constexpr std::uint64_t pause_max = ticks_in(duration::seconds(1));
  static constexpr std::uint64_t trial_min = ticks_in(duration::seconds(1));
  static constexpr std::uint64_t trial_max = ticks_in(duration::seconds(30));
  static constexpr std::uint64_t quiet_time = ticks_in(duration::seconds(300));

  std::uint64_t patience_;
  std::uint64_t late_since_ = 0;
  std::uint64_t late_at_ = 0;
  std::uint64_t trial_length_ = 0;
  std::uint64_t trial_ends_at_ = 0;
};

}  // namespace casty::replication
