/// @file
/// The clock of a simulated node: starts anywhere, and runs faster or slower than the world's
/// clock.
#pragma once

#include <cstdint>
#include <optional>

#include "casty/runtime/platform.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

/// A right wall clock shows this time when the world begins: the first moment of 2026.
inline constexpr duration wall_time_at_start = duration::seconds(1'767'225'600);

class drifting_clock final : public clock {
 public:
  drifting_clock(const world& world, duration begins_at) noexcept
      : world_(world), since_(world.now()), base_(begins_at) {}

  [[nodiscard]] duration now() const noexcept override {
    return is_detached_ ? base_ : base_ + scaled(world_.now() - since_, drift_);
  }
  [[nodiscard]] duration wall_time() const noexcept override {
    return held_wall_time_.value_or(wall_time_at_start + world_.now() + wall_error_);
  }
  /// The wall clock shows this time until the next call.
  void hold_wall_time(duration since_1970) noexcept { held_wall_time_ = since_1970; }
  void set_wall_error(duration ahead) noexcept { wall_error_ = ahead; }
  /// The first time of the world at which this clock shows `local`.
  [[nodiscard]] duration in_world(duration local) const noexcept {
    if (local == duration::max()) {
      return local;
    }
    if (local <= base_) {
      return since_;
    }
    const std::int64_t ahead = (local - base_).count();
    const std::int64_t rate = million + drift_;
    return since_ + duration::nanoseconds(ahead / rate * million) +
           duration::nanoseconds(ahead % rate * million / rate + 1);
  }
  /// Sets how much faster than the world's clock this clock runs, in parts per million; slower if
  /// negative. Must stay far from -1000000, at which the clock would stop.
  void set_drift(std::int32_t millionths) noexcept {
    base_ = now();
    since_ = world_.now();
    drift_ = millionths;
  }
  /// Stops the clock, except for `set`. For a node that has left the world.
  void detach_from_world() noexcept {
    base_ = now();
    is_detached_ = true;
  }
  void set(duration to) noexcept { base_ = to > base_ ? to : base_; }

 private:
  static constexpr std::int64_t million = 1'000'000;

  // Avoids products of more than 64 bits.
  [[nodiscard]] static duration scaled(duration span, std::int64_t drift) noexcept {
    const std::int64_t elapsed = span.count();
    return duration::nanoseconds(elapsed + elapsed / million * drift +
                                 elapsed % million * drift / million);
  }

  const world& world_;
  duration since_;
  duration base_;
  duration wall_error_;
  std::optional<duration> held_wall_time_;
  std::int32_t drift_ = 0;
  bool is_detached_ = false;
};

}  // namespace casty::simulation
