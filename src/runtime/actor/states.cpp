#include "runtime/actor/states.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <ranges>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
#include "core/assert.hpp"
#include "runtime/actor/death_watch.hpp"
#include "runtime/actor/interceptors.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/messaging/stashed_results.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Only the first call writes, because all workers share the flag.
void note_stop_hook() noexcept {
  std::atomic<bool>& has_hooks = worker::current()->system.termination.has_stop_hooks;
  if (!has_hooks.load(std::memory_order_relaxed)) {
    has_hooks.store(true, std::memory_order_relaxed);
  }
}

void open_scope(cell* actor, interceptor& layer) {
  rare_data& rare = *actor->rare;
  if (rare.states == nullptr) {
    rare.states = std::make_unique<actor_states>();
    rare.tracks_handlers = true;
  }
  rare.states->scopes.push_back(
      {.layer = &layer, .first = ++rare.states->current, .is_of_spawn = rare.base_open});
  layer.has_scope = true;
}

void close_scopes(actor_states& states, std::size_t kept) noexcept {
  for (; states.scopes.size() > kept; states.scopes.pop_back()) {
    states.scopes.back().layer->has_scope = false;
  }
}

[[nodiscard]] std::size_t count_outside(const actor_states& states,
                                        const interceptor* from) noexcept {
  std::size_t outside = 0;
  for (const interceptor* each = from->outer; each != nullptr; each = each->outer) {
    outside += each->has_scope ? 1 : 0;
  }
  while (outside != 0 && states.scopes[outside - 1].is_ending) {
    --outside;
  }
  return outside;
}

// The strategies and hooks inside a state end with it.
void retire_layers(const state_scope& scope, const interceptor* previous) noexcept {
  for (auto* each = const_cast<interceptor*>(previous); each != scope.layer->outer;
       each = each->outer) {
    each->is_replaced = true;
  }
}

void stop_child(actor_states& states, const actor_handle& handle, actor_states::child& child) {
  if (!std::exchange(child.is_ending, true)) {
    ++states.ending_children;
    request_stop(handle);
  }
}

void stop_owned_children(actor_states& states, const ending_work& ending) {
  std::vector<ref_identity> candidates;
  if (ending.oldest() == 0) {
    std::ranges::copy(states.children | std::views::keys, std::back_inserter(candidates));
  } else {
    for (const actor_handle& each : states.children_by_stamp.since(ending.oldest())) {
      candidates.emplace_back(each);
    }
    std::ranges::sort(candidates, identity_order());  // their addresses depend on chance
  }
  for (const ref_identity& each : candidates) {
    if (const auto found = states.children.find(each);
        found != states.children.end() && ending.includes(found->second.stamp)) {
      // NOLINTNEXTLINE(performance-no-int-to-ptr): the identity was made from this pointer
      stop_child(states, {reinterpret_cast<cell*>(each.address), each.generation}, found->second);
    }
  }
}

// Adds the children from before the first state, so that a restart stops them and waits for them.
void list_all_children(const rare_data& parent) {
  auto& listed = parent.states->children;
  for (std::uint32_t next = parent.first_child; next != 0; next = cell_at(next)->next_sibling) {
    listed.try_emplace(ref_identity(handle_of(cell_at(next))));
  }
  for (const auto* const children : {&parent.dedicated_children, &parent.migrated_children}) {
    for (const actor_handle& each : *children) {
      listed.try_emplace(ref_identity(each));
    }
  }
}

// The current handler is on its way out of these states, and its work stays.
void end_work_of_states(cell* actor, work_stamp first) {
  actor_states& states = *actor->rare->states;
  const ending_work ending{.kept = {{0, first}, {states.of_transition, no_stamp}},
                           .first_of_states = first};
  if (states.newest_timer >= first) {
    (void)cancel_timers(actor, ending);
  }
  (void)discard_pipes(actor, ending);
  if (states.newest_watch >= first) {
    end_watches(actor, ending);
  }
  drop_stashed_work(actor, ending);
  if (states.newest_child >= first) {
    stop_owned_children(states, ending);
  }
}

// Runs the newest action that is a part of `ending`. False if there is none.
bool run_exit_action(actor_states& states, const ending_work& ending) {
  const auto found =
      std::ranges::find_if(states.exit_actions.rbegin(), states.exit_actions.rend(),
                           [&ending](const actor_states::exit_action& each) {
                             return each.stamp < ending.oldest() || ending.includes(each.stamp);
                           });
  if (found == states.exit_actions.rend() || !ending.includes(found->stamp)) {
    return false;
  }
  const shared_function<void()> action = std::move(found->call);
  states.exit_actions.erase(std::next(found).base());
  action();
  return true;
}

[[nodiscard]] std::exception_ptr run_exit_actions(actor_states& states,
                                                  const ending_work& ending) noexcept {
  std::exception_ptr first_failure;
  for (bool has_run = true; has_run;) {
    try {
      has_run = run_exit_action(states, ending);
    } catch (...) {
      first_failure = first_failure == nullptr ? std::current_exception() : first_failure;
    }
  }
  return first_failure;
}

}  // namespace

void note_entered_layer(cell* actor, interceptor& layer) {
  const interceptor_operations& operations = *interceptor_of(layer.behavior);
  if (operations.is_state) {
    open_scope(actor, layer);
    return;
  }
  if (operations.hook != nullptr) {
    note_stop_hook();
  }
  actor_states* const states = actor->rare->states.get();
  if (states == nullptr || (operations.strategy == nullptr && operations.hook == nullptr)) {
    return;
  }
  const work_stamp supervised = operations.strategy == nullptr ? no_stamp : ++states->current;
  for (state_scope& each : states->scopes) {
    each.encloses = true;
    each.first_supervised = std::min(each.first_supervised, supervised);
  }
}

bool is_work_kept(const cell* actor) noexcept {
  const actor_states* const states = states_of(actor);
  return states != nullptr && !states->scopes.empty() &&
         states->scopes.back().first_supervised == no_stamp;
}

std::size_t count_enclosing(const actor_states& states) noexcept {
  return static_cast<std::size_t>(std::ranges::count_if(states.scopes, &state_scope::encloses));
}

std::size_t count_permanent(const actor_states& states) noexcept {
  return static_cast<std::size_t>(std::ranges::count_if(
      states.scopes, [](const state_scope& each) { return each.encloses && each.is_of_spawn; }));
}

bool leave_states(cell* actor, std::size_t kept, const interceptor* previous) {
  actor_states& states = *actor->rare->states;
  if (states.scopes.size() == kept) {
    return true;
  }
  const state_scope outermost = states.scopes[kept];
  if (!outermost.is_ending) {
    for (std::size_t at = kept; at < states.scopes.size(); ++at) {
      states.scopes[at].is_ending = true;
    }
    if (outermost.encloses) {
      retire_layers(outermost, previous);
    }
    end_work_of_states(actor, outermost.first);
  }
  if (states.ending_children != 0) {
    return false;
  }
  close_scopes(states, kept);
  const std::exception_ptr failure =
      states.exit_actions.empty() ? nullptr
                                  : run_exit_actions(states, {.kept = {{0, outermost.first}}});
  destroy_behavior(actor);
  if (failure != nullptr) {
    std::rethrow_exception(failure);
  }
  return true;
}

ending_work work_inside(const cell* actor, const interceptor* from) {
  ending_work ending;
  if (const actor_states* const states = states_of(actor)) {
    const std::size_t outside = count_outside(*states, from);
    if (outside < states->scopes.size()) {
      ending.first_of_states = states->scopes[outside].first;
    }
    for (std::size_t at = 0; at < outside; ++at) {
      const state_scope& each = states->scopes[at];
      ending.kept.push_back({each.first, std::min(each.first_supervised, ending.first_of_states)});
    }
    for (const interceptor* each = from; each != nullptr; each = each->outer) {
      if (const work_stamp kept = each->history == nullptr ? 0 : each->history->kept_stamp;
          kept != 0 && kept < ending.first_of_states) {
        ending.kept.push_back({kept, kept + 1});
      }
    }
  }
  return ending;
}

void end_work_for_restart(cell* actor, const ending_work& ending) noexcept {
  // The destructors of messages and mappers may start something again.
  for (bool has_ended = true; has_ended;) {
    const bool had_timers = cancel_timers(actor, ending);
    has_ended = discard_pipes(actor, ending) || had_timers;
  }
  end_watches(actor, ending);
  list_all_children(*actor->rare);
  stop_owned_children(*actor->rare->states, ending);
}

std::exception_ptr exit_states_inside(cell* actor, const interceptor* from) noexcept {
  actor_states& states = *actor->rare->states;
  std::exception_ptr failure = run_exit_actions(states, work_inside(actor, from));
  end_work_for_restart(actor, work_inside(actor, from));  // that of the actions
  close_scopes(states, count_outside(states, from));
  return failure;
}

bool run_next_exit_action(cell* actor) {
  actor_states& states = *actor->rare->states;
  if (run_exit_action(states, {.kept = {{0, states.scopes.back().first}}})) {
    return true;
  }
  close_scopes(states, states.scopes.size() - 1);
  return false;
}

void add_exit_action(cell* actor, shared_function<void()> action) {
  actor_states* const states = states_of(actor);
  if (states == nullptr || states->scopes.empty()) {
    throw error(errc::bad_behavior,
                "ctx.on_exit needs a behaviors::state; use that in place of behaviors::setup");
  }
  states->exit_actions.push_back({states->current, std::move(action)});
  note_stop_hook();
}

work_stamp stamp_timer(cell* actor, std::string_view name, std::optional<work_stamp> replaced) {
  const bool is_in_handler = actor->operations != nullptr;
  if (replaced && is_in_handler) {
    return renew_stamp(actor, work_kind::timer, *replaced);
  }
  const std::vector<state_scope>& scopes = actor->rare->states->scopes;
  const auto has_started_it = [&](const state_scope& each) {
    return each.encloses && each.first == replaced && &each != &scopes.back();
  };
  if (std::ranges::any_of(scopes, has_started_it)) {
    system_services& system = worker::current()->system;
    log_limited(system, system.measures.lost_work_log, log_level::warning,
                "a state has replaced a timer of the state around it, so that timer ends with the "
                "inner state; use another key",
                {{"timer", name}}, any_ref(handle_of(actor)).path());
  }
  return stamp_new_work(actor, work_kind::timer);
}

actor_states::child& actor_states::set_stamp(const actor_handle& of_child, work_stamp stamp) {
  child& listed = children[ref_identity(of_child)];
  children_by_stamp.remove(std::exchange(listed.stamp, stamp), of_child);
  children_by_stamp.add(stamp, of_child);
  return listed;
}

void note_child(cell* parent, const actor_handle& child) {
  actor_states& states = *parent->rare->states;
  actor_states::child& listed = states.set_stamp(child, stamp_new_work(parent, work_kind::child));
  if ((parent->flags & restarting) != 0) {
    stop_child(states, child, listed);
  }
}

work_stamp stamp_of_child(const cell* parent, const actor_handle& child) noexcept {
  const auto& children = parent->rare->states->children;
  const auto found = children.find(ref_identity(child));
  return found == children.end() || found->second.is_ending ? 0 : found->second.stamp;
}

bool forget_child(cell* parent, const actor_handle& child) noexcept {
  actor_states& states = *parent->rare->states;
  const auto removed = states.children.extract(ref_identity(child));
  if (removed.empty()) {
    return false;
  }
  states.children_by_stamp.remove(removed.mapped().stamp, child);
  if (!removed.mapped().is_ending) {
    return false;
  }
  CASTY_ASSERT(states.ending_children != 0, "a state counts each child that it has told to stop");
  return --states.ending_children == 0;
}

}  // namespace casty::detail
