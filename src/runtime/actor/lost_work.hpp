/// @file
/// Warns if a restart ends the timers or children of a setup that does not run again.
///
/// That happens if the setup stands around the strategy. The actor would then run on without its
/// heartbeat or its connection, and nothing else would show that.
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

  /// Remembers that work in the layer of a strategy, before its inner behavior begins.
  void note_new_work(const cell* actor, interceptor& strategy) const;

 private:
  std::uint64_t last_timer_;
  std::uint32_t children_;
};

/// Call it before a restart ends any work.
void find_lost_work(const cell* actor, restart_plan& plan);
/// Call it after the restart, whose hooks may have replaced the work.
void report_lost_work(const cell* actor, const restart_plan& plan, std::size_t children_of_hooks);

}  // namespace casty::detail
