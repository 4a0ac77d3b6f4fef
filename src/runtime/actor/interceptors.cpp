#include "runtime/actor/interceptors.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "casty/core/error.hpp"
#include "runtime/actor/kept_work.hpp"
#include "runtime/actor/states.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/messaging/send_receipts.hpp"
#include "runtime/messaging/stashed_results.hpp"
#include "runtime/services/names.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// The innermost interceptors of an actor, removed from its list. They live until the end of the
// scope, because other objects may refer to them until then.
class removed_interceptors {
 public:
  removed_interceptors(rare_data& from, const interceptor* below) noexcept
      : first_(from.interceptors) {
    interceptor** end = &first_;
    while (*end != below) {
      end = &(*end)->outer;
    }
    from.interceptors = *end;
    *end = nullptr;
  }
  removed_interceptors(const removed_interceptors&) = delete;
  removed_interceptors& operator=(const removed_interceptors&) = delete;
  ~removed_interceptors() {
    while (first_ != nullptr) {
      delete std::exchange(first_, first_->outer);
    }
  }

 private:
  interceptor* first_;
};

void run_hook(cell* self, const interceptor& interceptor, hook_moment moment,
              const std::exception_ptr& failure) {
  const interceptor_operations* operations = interceptor_of(interceptor.behavior);
  if (operations->hook != nullptr && !interceptor.is_replaced) {
    operations->hook(self, interceptor.behavior.slot(), moment, failure);
  }
}

// An exception must not keep the next behavior from beginning.
void run_post_stop_early(cell* self, interceptor& ended) noexcept {
  const interceptor_operations* operations = interceptor_of(ended.behavior);
  if (operations->hook == nullptr || !std::exchange(ended.started, false)) {
    return;
  }
  try {
    operations->hook(self, ended.behavior.slot(), hook_moment::post_stop, nullptr);
  } catch (...) {
    worker::current()->system.log.write_exception("the post_stop of replaced hooks failed",
                                                  std::current_exception(),
                                                  any_ref(handle_of(self)).path());
  }
}

bool is_inside_base(const rare_data& rare, const interceptor* searched) noexcept {
  for (const interceptor* each = rare.interceptors; each != rare.base; each = each->outer) {
    if (each == searched) {
      return true;
    }
  }
  return false;
}

std::size_t started_inside(const rare_data& rare, const interceptor* end) noexcept {
  std::size_t count = 0;
  for (const interceptor* each = rare.interceptors; each != end; each = each->outer) {
    count += each->started ? 1 : 0;
  }
  return count;
}

enum interceptor_kind : unsigned {
  setup_kind = 1,
  strategy_kind = 2,
  hooks_kind = 4,
  state_kind = 8
};

interceptor_kind kind_of_interceptor(const interceptor& layer) noexcept {
  const interceptor_operations* operations = interceptor_of(layer.behavior);
  if (operations->strategy != nullptr) {
    return strategy_kind;
  }
  if (operations->hook != nullptr) {
    return hooks_kind;
  }
  return operations->is_state ? state_kind : setup_kind;
}

// A state is the group of interceptors that one handler has returned. An interceptor is replaced
// if a later state has one of its kind. Inner interceptors of the same state may refer to its
// captures, so it is destroyed only after them. At most one state remains for each kind.
void remove_replaced_interceptors(cell* self) noexcept {
  rare_data& rare = *self->rare;
  unsigned later_kinds = 0;
  unsigned state_kinds = 0;  // that are in effect in the current state, so far
  for (interceptor** link = &rare.interceptors; *link != rare.base;) {
    interceptor* const each = *link;
    const unsigned kind = kind_of_interceptor(*each);
    each->is_replaced = each->is_replaced || ((later_kinds & kind) != 0 && !each->has_scope);
    if (each->is_replaced) {
      run_post_stop_early(self, *each);
    }
    state_kinds |= each->is_replaced ? 0 : kind;
    const bool is_needed = state_kinds != 0 || each->has_scope;
    if (each->begins_state) {
      later_kinds |= std::exchange(state_kinds, 0);
    }
    if (is_needed) {
      link = &each->outer;
    } else {
      *link = each->outer;
      delete each;
    }
  }
}

// Makes the interceptors inside `previous` a state.
void mark_state(rare_data& rare, const interceptor* previous) noexcept {
  for (interceptor* each = rare.interceptors; each != previous; each = each->outer) {
    each->begins_state = each->outer == previous;
  }
}

void complete_state(cell* self, const interceptor* previous) noexcept {
  mark_state(*self->rare, previous);
  remove_replaced_interceptors(self);
}

// Replaces `next`, which is an interceptor, by its inner behavior.
void enter_layer(cell* self, behavior_base& next, bool runs_pre_start, work_baseline& baseline) {
  const interceptor_operations* operations = interceptor_of(next);
  rare_data& rare = rare_data_of(self);
  auto* made = new interceptor(rare.interceptors, std::move(next));
  rare.interceptors = made;
  const supervision* const strategy = strategy_of(*made);
  const bool is_setup = strategy == nullptr && operations->hook == nullptr;
  if (!is_setup && !is_work_kept(self)) {
    baseline.keep_new_work(self, *made);
  }
  note_entered_layer(self, *made);
  if (runs_pre_start) {
    run_hook(self, *made, hook_moment::pre_start, nullptr);
  }
  made->started = true;
  if (!is_setup) {  // the work of `pre_start` ends with a restart, and `post_restart` replaces it
    baseline = work_baseline(self);
  }
  if (strategy != nullptr && strategy->all_for_one && self->parent != nullptr &&
      load(self->parent->owner) == current_inbox) {
    rare_data_of(self->parent).has_group = true;
  }
  behavior_base inner(outcome::same);
  operations->enter(self, made->behavior.slot(), inner);
  next = std::move(inner);
}

void enter_handlers(cell* self, behavior_base& next) {
  if (next.operations() != nullptr) {
    destroy_behavior(self);
    move_in(self, next);
  } else if (next.as_outcome() == outcome::stopped) {
    destroy_behavior(self);  // it may refer to an interceptor that is removed
    self->flags |= stop_requested;
  } else {
    throw error(errc::bad_behavior, "a setup must return a behavior or behaviors::stopped");
  }
}

// Like `enter`, but the old states end first. False if their children have to stop; then `next` is
// the rest of the behavior.
[[nodiscard]] bool leave_and_enter(cell* self, behavior_base& next, const interceptor* previous) {
  const actor_states* const old_states = states_of(self);
  if (old_states != nullptr && !leave_states(self, count_enclosing(*old_states), previous)) {
    return false;
  }
  work_baseline baseline(self);
  for (bool is_first_state = true; interceptor_of(next) != nullptr;) {
    if (interceptor_of(next)->is_state && std::exchange(is_first_state, false)) {
      if (old_states != nullptr && !leave_states(self, count_permanent(*old_states), previous)) {
        return false;
      }
      destroy_behavior(self);
    }
    enter_layer(self, next, true, baseline);
  }
  enter_handlers(self, next);
  return true;
}

void install_inside(cell* self, behavior_base& next, const interceptor* previous) {
  rare_data& rare = *self->rare;
  try {
    if (!leave_and_enter(self, next, previous)) {
      rare.states->next = {std::move(next), previous};
      self->flags |= yielding;  // the end of the turn calls `await_end_of_state`
      return;
    }
  } catch (...) {
    // The behavior may refer to an interceptor that is removed.
    destroy_behavior(self);
    complete_state(self, previous);
    throw;
  }
  complete_state(self, previous);
}

// Its task is a pointer to the actor, which is null once the installation has continued.
constexpr task_operations end_of_state_wait{
    .done =
        [](const void* task) noexcept {
          return (*static_cast<cell* const*>(task))->rare->states->ending_children == 0;
        },
    .conclude =
        [](cell* self, void* /*slot*/, void* task) {
          *static_cast<cell**>(task) = nullptr;
          actor_states::next_behavior next = *std::exchange(self->rare->states->next, std::nullopt);
          install_inside(self, next.rest, next.previous);
          return step::same;
        },
    .destroy =
        [](void* task) noexcept {
          if (const cell* const self = *static_cast<cell**>(task)) {  // it stops or restarts
            const auto next = std::exchange(self->rare->states->next, std::nullopt);
            mark_state(*self->rare, next->previous);
          }
        }};

}  // namespace

struct end_of_state {};  // observers show it as the message of the waiting actor

rare_data::rare_data() = default;

rare_data::~rare_data() {
  if (idle_stop != nullptr) {
    discard(idle_stop);
  }
  const removed_interceptors removed(*this, nullptr);
  release(path);
}

void destroy_interceptors(cell* actor) noexcept {
  if (actor->rare != nullptr) {
    actor->rare->initial.reset();
    actor->rare->base = nullptr;
    if (actor_states* const states = actor->rare->states.get()) {
      states->scopes.clear();
      states->next.reset();
      (void)std::exchange(states->exit_actions, {});  // a killed system has not run them
    }
    const removed_interceptors removed(*actor->rare, nullptr);
  }
}

void destroy_behavior(cell* actor) noexcept {
  const behavior_operations* operations = std::exchange(actor->operations, nullptr);
  if (operations != nullptr && operations->destroy != nullptr) {
    operations->destroy(actor->slot);
  }
}

void move_in(cell* actor, behavior_base& first) noexcept {
  const behavior_operations* operations = first.operations();
  if (operations->relocate == nullptr) {
    std::memcpy(actor->slot, first.slot(), slot_bytes);
  } else {
    operations->relocate(first.slot(), actor->slot);
  }
  actor->operations = operations;
  first.release();
}

void enter(cell* self, behavior_base next, std::size_t started) {
  work_baseline baseline(self);
  for (std::size_t depth = 0; interceptor_of(next) != nullptr; ++depth) {
    enter_layer(self, next, depth >= started, baseline);
  }
  enter_handlers(self, next);
}

void install(cell* self, behavior_base next) {
  actor_states* const states = states_of(self);
  if (states != nullptr) {
    states->of_transition = states->current;
  } else if (interceptor_of(next) == nullptr) {
    enter_handlers(self, next);
    return;
  }
  install_inside(self, next, rare_data_of(self).interceptors);
}

void await_end_of_state(cell* self) noexcept {
  ++worker::current()->arrived;
  envelope* const message =
      make_system_message<end_of_state>(system_message::call, handle_of(self));
  ::new (suspend(self, message, end_of_state_wait)) cell*(self);
  if (self->rare->states->ending_children == 0) {
    self->flags |= resumable;
  }
}

std::size_t leave_to(cell* self, interceptor* from) noexcept {
  rare_data& rare = *self->rare;
  // After the first start has succeeded, a restart runs no `pre_start` hooks. Before that, it runs
  // only those that have not run yet.
  const std::size_t started = rare.begun ? SIZE_MAX : started_inside(rare, from);
  // The layers of later behaviors do not return, unlike those with which the actor was spawned.
  for (interceptor* each = rare.interceptors; !rare.base_open && each != from && each != rare.base;
       each = each->outer) {
    run_post_stop_early(self, *each);
  }
  if (rare.base_open || !is_inside_base(rare, from)) {
    rare.base = from;
    rare.base_open = true;
  }
  destroy_behavior(self);
  const removed_interceptors inside(rare, from);
  return started;
}

void enter_again(cell* self, interceptor* from, std::size_t started) {
  rare_data& rare = *self->rare;
  const bool of_base = rare.base_open;
  behavior_base inner(outcome::same);
  note_entered_layer(self, *from);
  interceptor_of(from->behavior)->enter(self, from->behavior.slot(), inner);
  enter(self, std::move(inner), started);
  if (of_base) {
    rare.base = rare.interceptors;
    rare.base_open = false;
  }
  remove_replaced_interceptors(self);  // a setup may have returned other interceptors this time
}

void run_hooks(cell* self, hook_moment moment, const std::exception_ptr& failure) {
  std::vector<const interceptor*> interceptors;
  for (const interceptor* each = self->rare == nullptr ? nullptr : self->rare->interceptors;
       each != nullptr; each = each->outer) {
    interceptors.push_back(each);
  }
  if (moment == hook_moment::post_restart) {
    std::reverse(interceptors.begin(), interceptors.end());
  }
  for (const interceptor* each : interceptors) {
    run_hook(self, *each, moment, failure);
  }
}

bool run_stop_hook(cell* self) {
  for (interceptor* each = self->rare == nullptr ? nullptr : self->rare->interceptors;
       each != nullptr; each = each->outer) {
    if (each->has_scope && run_next_exit_action(self)) {
      return true;
    }
    if (std::exchange(each->started, false) && interceptor_of(each->behavior)->hook != nullptr) {
      run_hook(self, *each, hook_moment::post_stop, nullptr);
      return true;
    }
  }
  return false;
}

step become(cell* self, behavior_base& next) {
  install(self, std::move(next));
  return step::same;
}

}  // namespace casty::detail
