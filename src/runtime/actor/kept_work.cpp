#include "runtime/actor/kept_work.hpp"

#include <memory>

#include "casty/runtime/context.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/state/owned_work.hpp"

namespace casty::detail {

work_baseline::work_baseline(const cell* actor) noexcept
    : last_timer_(worker::current()->last_timer),
      children_(actor->rare == nullptr ? 0 : actor->rare->children),
      newest_pipe_(actor->rare == nullptr ? nullptr : actor->rare->piped) {}

void work_baseline::keep_new_work(cell* actor, interceptor& layer) const {
  rare_data& rare = *actor->rare;
  const std::uint64_t newest_timer = worker::current()->last_timer;
  if (newest_timer == last_timer_ && rare.children <= children_ && rare.piped == newest_pipe_) {
    return;
  }
  if (rare.states == nullptr) {
    rare.states = std::make_unique<actor_states>();
    rare.tracks_handlers = true;
  }
  actor_states& states = *rare.states;
  const work_stamp stamp = ++states.current;
  ++states.current;  // the work inside the layer ends with a restart
  layer.history = std::make_unique<restart_history>();
  layer.history->kept_stamp = stamp;
  states.newest_timer = states.newest_child = stamp;

  // A timer that has migrated may have a higher serial than those of this worker.
  const auto is_kept = [&](const keyed_timer& timer) {
    return timer.serial > last_timer_ && timer.serial <= newest_timer;
  };
  if (rare.timers != nullptr) {
    for (const auto& [key, timer] : rare.timers->by_key) {
      if (is_kept(*timer)) {
        rare.timers->set_stamp(*timer, stamp);
      }
    }
    if (rare.timers->idle != nullptr && is_kept(*rare.timers->idle)) {
      rare.timers->idle->stamp = stamp & stamp_mask;
    }
  }
  std::uint32_t counted = children_;
  for (const any_ref youngest : child_range(actor)) {
    if (counted++ >= rare.children) {
      break;
    }
    (void)states.set_stamp(actor_handle(youngest), stamp);
  }
  for (pipe* each = rare.piped; each != nullptr && each != newest_pipe_; each = each->next) {
    each->stamp = stamp & stamp_mask;
  }
}

}  // namespace casty::detail
