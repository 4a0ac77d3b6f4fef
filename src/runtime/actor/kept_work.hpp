/// @file
/// Lets the timers, children and pipes of a setup outlast a restart by a strategy inside it.
///
/// Such a setup does not run again, so the actor would otherwise continue without its heartbeat or
/// its connection. Most setups have no strategy inside, and their actors should not pay for stamps.
/// So the work gets its stamp only when the strategy begins: see owned_work.hpp.
///
/// All functions run in the turn of the actor.
#pragma once

#include <cstdint>

#include "runtime/state/cell.hpp"

namespace casty::detail {

/// Finds the work that the layers of an actor start after the construction of this object.
class work_baseline {
 public:
  explicit work_baseline(const cell* actor) noexcept;

  /// Call it before a strategy or hooks begin. A restart at this layer, or inside it, keeps the
  /// work.
  void keep_new_work(cell* actor, interceptor& layer) const;

 private:
  std::uint64_t last_timer_;
  std::uint32_t children_;
  const pipe* newest_pipe_;
};

}  // namespace casty::detail
