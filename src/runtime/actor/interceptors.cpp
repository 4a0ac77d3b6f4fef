#include "runtime/actor/interceptors.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "casty/core/error.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/services/names.hpp"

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

enum interceptor_kind : unsigned { setup_kind = 1, strategy_kind = 2, hooks_kind = 4 };

interceptor_kind kind_of_interceptor(const interceptor& layer) noexcept {
  const interceptor_operations* operations = interceptor_of(layer.behavior);
  if (operations->strategy != nullptr) {
    return strategy_kind;
  }
  return operations->hook != nullptr ? hooks_kind : setup_kind;
}

// A state is the group of interceptors that one handler has returned. An interceptor is replaced
// if a later state has one of its kind. Inner interceptors of the same state may refer to its
// captures, so it is destroyed only after them. At most one state remains for each kind.
void remove_replaced_interceptors(rare_data& rare) noexcept {
  unsigned later_kinds = 0;
  unsigned state_kinds = 0;  // that are in effect in the current state, so far
  for (interceptor** link = &rare.interceptors; *link != rare.base;) {
    interceptor* const each = *link;
    const unsigned kind = kind_of_interceptor(*each);
    each->is_replaced = each->is_replaced || (later_kinds & kind) != 0;
    state_kinds |= each->is_replaced ? 0 : kind;
    const bool is_needed = state_kinds != 0;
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
void complete_state(rare_data& rare, const interceptor* previous) noexcept {
  for (interceptor* each = rare.interceptors; each != previous; each = each->outer) {
    each->begins_state = each->outer == previous;
  }
  remove_replaced_interceptors(rare);
}

}  // namespace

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
  for (std::size_t depth = 0; interceptor_of(next) != nullptr; ++depth) {
    const interceptor_operations* operations = interceptor_of(next);
    rare_data& rare = rare_data_of(self);
    auto* made = new interceptor(rare.interceptors, std::move(next));
    rare.interceptors = made;
    if (depth >= started) {
      run_hook(self, *made, hook_moment::pre_start, nullptr);
    }
    made->started = true;
    if (const supervision* strategy = strategy_of(*made);
        strategy != nullptr && strategy->all_for_one && self->parent != nullptr &&
        load(self->parent->owner) == current_inbox) {
      rare_data_of(self->parent).has_group = true;
    }
    behavior_base inner(outcome::same);
    operations->enter(self, made->behavior.slot(), inner);
    next = std::move(inner);
  }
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

void install(cell* self, behavior_base next) {
  if (interceptor_of(next) == nullptr) {
    enter(self, std::move(next), 0);
    return;
  }
  rare_data& rare = rare_data_of(self);
  const interceptor* const previous = rare.interceptors;
  try {
    enter(self, std::move(next), 0);
  } catch (...) {
    // The behavior may refer to an interceptor that is removed.
    destroy_behavior(self);
    complete_state(rare, previous);
    throw;
  }
  complete_state(rare, previous);
}

std::size_t leave_to(cell* self, interceptor* from) noexcept {
  rare_data& rare = *self->rare;
  // After the first start has succeeded, a restart runs no `pre_start` hooks. Before that, it runs
  // only those that have not run yet.
  const std::size_t started = rare.begun ? SIZE_MAX : started_inside(rare, from);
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
  interceptor_of(from->behavior)->enter(self, from->behavior.slot(), inner);
  enter(self, std::move(inner), started);
  if (of_base) {
    rare.base = rare.interceptors;
    rare.base_open = false;
  }
  remove_replaced_interceptors(rare);  // a setup may have returned other interceptors this time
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
