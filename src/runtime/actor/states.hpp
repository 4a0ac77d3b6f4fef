/// @file
/// The beginning and the end of a `behaviors::state`, and of the work that it owns.
///
/// A state ends in three steps, whatever the cause:
///  1. Its timers, pipes and watches end, and its children are told to stop.
///  2. The actor waits for these children.
///  3. Its exit actions run, and its behavior is destroyed.
///
/// All functions run on the worker of the actor.
#pragma once

#include <cstddef>
#include <exception>
#include <optional>
#include <string_view>

#include "runtime/state/owned_work.hpp"

namespace casty::detail {

/// Call it before the inner behavior of a layer is made.
void note_entered_layer(cell* actor, interceptor& layer);

/// Whether a restart by a strategy that begins now would keep new work.
[[nodiscard]] bool is_work_kept(const cell* actor) noexcept;

// The next functions are only for an actor with `actor_states`.

/// The number of scopes that outlast the current behavior.
[[nodiscard]] std::size_t count_enclosing(const actor_states& states) noexcept;
/// The number of scopes that also outlast a later state.
[[nodiscard]] std::size_t count_permanent(const actor_states& states) noexcept;

/// Ends all but the first `kept` states. Returns false while their children stop; call it again
/// afterwards.
///
/// @param previous  The layers from this one outwards were there before the handler's result.
/// @throws          The first exception of an exit action. The states have ended.
[[nodiscard]] bool leave_states(cell* actor, std::size_t kept, const interceptor* previous);

/// The work that ends if the actor restarts at `from`. Also for an actor without states.
[[nodiscard]] ending_work work_inside(const cell* actor, const interceptor* from);
/// The first step for a restart. It can be repeated.
void end_work_for_restart(cell* actor, const ending_work& ending) noexcept;
/// Runs the exit actions for a restart at `from`. Returns their first exception.
[[nodiscard]] std::exception_ptr exit_states_inside(cell* actor, const interceptor* from) noexcept;
/// For a stop: runs the next exit action of the innermost state. False if the state has ended.
bool run_next_exit_action(cell* actor);

/// Returns the stamp for a timer. A handler that sets a timer again does not change its owner, so
/// that a heartbeat stays with its state. A state that begins takes the timer over.
[[nodiscard]] work_stamp stamp_timer(cell* actor, std::string_view name,
                                     std::optional<work_stamp> replaced);

void note_child(cell* parent, const actor_handle& child);
[[nodiscard]] work_stamp stamp_of_child(const cell* parent, const actor_handle& child) noexcept;
/// Returns true if the actor has waited for this child, and now waits for no other one.
[[nodiscard]] bool forget_child(cell* parent, const actor_handle& child) noexcept;

}  // namespace casty::detail
