/// @file
/// The interceptors around an actor's behavior, and how an actor gets its next behavior.
///
/// All functions run in the turn of the actor.
#pragma once

#include <cstddef>

#include "runtime/state/cell.hpp"

namespace casty::detail {

void destroy_behavior(cell* actor) noexcept;
// Destroys the interceptors, and the first behavior of an actor that has not started.
void destroy_interceptors(cell* actor) noexcept;
// Moves a behavior into the slot of an actor, which must be empty.
void move_in(cell* actor, behavior_base& first) noexcept;

// Enters the interceptors of `next`, the outermost first, then installs the behavior inside them.
// The `pre_start` hooks of the first `started` interceptors have already run. If an interceptor
// throws, those that were entered before it remain.
void enter(cell* self, behavior_base next, std::size_t started);
// Installs the next behavior that a handler has returned. Its interceptors go inside the existing
// ones, and replace the interceptors of the same kind that handlers have returned earlier. Replaced
// hooks run `post_stop`. If the children of a state have to stop first, the behavior waits in
// `actor_states::next`.
void install(cell* self, behavior_base next);
// Called after the handler that has left such a behavior. The actor waits for these children like a
// suspended handler, and then continues the installation.
void await_end_of_state(cell* self) noexcept;
// Destroys the behavior and the interceptors inside `from`. Returns how many of these interceptors
// do not run `pre_start` again in `enter_again`.
[[nodiscard]] std::size_t leave_to(cell* self, interceptor* from) noexcept;
void enter_again(cell* self, interceptor* from, std::size_t started);

// Runs the hooks of all interceptors. `post_restart` runs from the outermost to the innermost, the
// other hooks run from the innermost to the outermost.
void run_hooks(cell* self, hook_moment moment, const std::exception_ptr& failure);
// Runs the next `post_stop` hook or exit action that has not run yet. False if all have run. Passes
// on what it throws.
bool run_stop_hook(cell* self);

[[nodiscard]] inline const supervision* strategy_of(const interceptor& interceptor) noexcept {
  const interceptor_operations* operations = interceptor_of(interceptor.behavior);
  return operations->strategy == nullptr || interceptor.is_replaced
             ? nullptr
             : operations->strategy(interceptor.behavior.slot());
}

// The innermost interceptor with a strategy; null if there is none.
[[nodiscard]] inline interceptor* supervising_interceptor(const cell* actor) noexcept {
  interceptor* each = actor->rare == nullptr ? nullptr : actor->rare->interceptors;
  while (each != nullptr && strategy_of(*each) == nullptr) {
    each = each->outer;
  }
  return each;
}

}  // namespace casty::detail
