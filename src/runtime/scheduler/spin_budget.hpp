/// @file
/// Decides how often an idle worker checks its inbox before it parks.
///
/// A worker whose messages come late, as the replies of a disk do, would spin in vain each time. It
/// may even delay the thread that it waits for: see `bench_persist_sqlite`.
#pragma once

namespace casty::detail {

/// @thread  The worker's.
class spin_budget {
 public:
  static constexpr unsigned full = 2000;  // some 20 to 70 µs, depending on the processor
  static constexpr unsigned brief = 64;

  [[nodiscard]] unsigned spins() const noexcept {
    return misses_ < misses_max || misses_ % probe_interval == 0 ? full : brief;
  }
  /// A message has come during the spins.
  void note_hit() noexcept { misses_ = 0; }
  void note_miss() noexcept { ++misses_; }

 private:
  static constexpr unsigned misses_max = 8;
  // Without a full attempt now and then, two workers would go on waking each other.
  static constexpr unsigned probe_interval = 16;

  unsigned misses_ = 0;  // in a row
};

}  // namespace casty::detail
