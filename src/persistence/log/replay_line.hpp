/// @file
/// `replay_line`: estimates how long a long replay waits for its next turn.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "casty/core/duration.hpp"

namespace casty::detail {

/// Each wait for a turn draws a ticket, so any thread can tell how many turns come before it. A
/// replay may need several turns, so the estimate errs toward a shorter wait.
///
/// @thread  Any.
class replay_line {
 public:
  /// The default deadline of a request. For a shorter wait, requests stay in the mailbox, where
  /// they keep their order.
  static constexpr duration wait_in_mailbox_max = duration::seconds(15);

  /// @param places  The turns that run at the same time.
  explicit replay_line(std::uint32_t places) noexcept : places_(places) {}

  /// The ticket is not 0. Call `end_wait` once for it.
  [[nodiscard]] std::uint64_t draw_ticket() noexcept { return ++drawn_; }
  void end_wait() noexcept { ++served_; }
  /// A turn has ended, and has held its place for so long.
  void note_turn(duration length) noexcept {
    const std::int64_t known = turn_ns_;
    turn_ns_ = known == 0 ? length.count() : known + ((length.count() - known) / turns_of_average);
  }

  /// 0 until a turn has ended, and for the ticket 0.
  [[nodiscard]] duration expected_wait(std::uint64_t ticket) const noexcept {
    if (ticket == 0) [[likely]] {
      return {};
    }
    const std::uint64_t ahead = ticket - std::min<std::uint64_t>(ticket, served_ + 1);
    return duration::nanoseconds(static_cast<std::int64_t>(ahead / places_) * turn_ns_);
  }

 private:
  static constexpr std::int64_t turns_of_average = 8;

  std::uint32_t places_;
  std::atomic<std::uint64_t> drawn_ = 0;
  std::atomic<std::uint64_t> served_ = 0;
  std::atomic<std::int64_t> turn_ns_ = 0;  // a moving average
};

}  // namespace casty::detail
