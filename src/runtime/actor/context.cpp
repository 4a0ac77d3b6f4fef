// Functions that the templates of core and runtime call on the cell of an actor.
#include "casty/runtime/context.hpp"

#include <utility>

#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

system_services* system_of(cell*) noexcept { return &worker::current()->system; }

actor_system& facade_of(cell*) noexcept {
  return *std::launder(reinterpret_cast<actor_system*>(worker::current()->system.facade));
}

duration time_of(const cell*) noexcept { return worker::current()->system.now(); }

void become_entity(cell* actor, std::shared_ptr<const fencing_token> token, entity_traits traits) {
  rare_data& rare = rare_data_of(actor);
  rare.is_recovering = false;
  if (rare.token == nullptr) {
    rare.token = std::move(token);
    rare.failed_starts = static_cast<std::uint8_t>(traits.failed_starts);
    rare.needs_lease = traits.needs_lease;
    rare.has_limits = traits.has_limits;
    rare.returns_late_mail = traits.may_stop_itself;
  }
}

bool has_limits(const cell* actor) noexcept {
  return actor->rare != nullptr && actor->rare->has_limits;
}

void set_recovering(cell* actor, bool is_recovering) {
  rare_data_of(actor).is_recovering = is_recovering;
}

void set_unreadable(cell* actor) { rare_data_of(actor).is_unreadable = true; }

// Outside the function, where each ask to an entity would check a guard for its destructor.
static constinit const std::shared_ptr<const fencing_token> no_token;

const std::shared_ptr<const fencing_token>& fencing_token_of(const cell* actor) noexcept {
  return actor->rare == nullptr ? no_token : actor->rare->token;
}

actor_handle parent_of(const cell* actor) noexcept {
  const cell* const parent = __atomic_load_n(&actor->parent, __ATOMIC_ACQUIRE);
  return parent == nullptr ? actor_handle() : handle_of(parent);
}

void* stable_context(cell* self) { return rare_data_of(self).context; }

void* suspend(cell* self, envelope* message, const task_operations& operations) {
  rare_data& rare = rare_data_of(self);
  rare.waiting.message = message;
  rare.waiting.operations = &operations;
  self->flags |= waiting;
  return rare.waiting.task;
}

void throw_without_result() {
  throw error(errc::bad_behavior, "a coroutine has ended without co_return");
}

void throw_misplaced_frame() {
  throw error(errc::bad_behavior,
              "g++ 12 has miscompiled a co_await in the condition of an if, while or switch; "
              "store its result in a variable first");
}

void resume_soon(std::coroutine_handle<> handle) noexcept {
  worker& worker = *worker::current();
  cell* actor = worker.running;
  rare_data_of(actor).resume.push(handle);
  actor->flags |= resumable;
}

void forget_resume(std::coroutine_handle<> handle) noexcept {
  worker* worker = worker::current();
  if (worker == nullptr || worker->running == nullptr || worker->running->rare == nullptr) {
    return;
  }
  worker->running->rare->resume.forget(handle);
}

namespace {

// A consistent view of a cell that may belong to another worker.
struct cell_snapshot {
  std::uint64_t number;
  actor_handle parent;
};

// These fields are stored with release when a cell is used again, after its generation was
// advanced. So a thread that reads a new field also reads a new generation.
bool read_cell(const actor_handle& actor, cell_snapshot& seen) noexcept {
  seen.number = number_of(actor.actor);
  cell* parent = __atomic_load_n(&actor.actor->parent, __ATOMIC_ACQUIRE);
  seen.parent = parent == nullptr ? actor_handle{} : handle_of(parent);
  return __atomic_load_n(&actor.actor->generation, __ATOMIC_ACQUIRE) == actor.generation;
}

}  // namespace

path_step* step_of(actor_handle actor) {
  path_step* last = nullptr;
  path_step** next = &last;  // where the step of the parent is written
  try {
    while (*next == nullptr) {
      cell_snapshot seen{};
      system_services* system =
          actor.actor != nullptr && read_cell(actor, seen)
              ? __atomic_load_n(&home_of(actor.actor)->system, __ATOMIC_ACQUIRE)
              : nullptr;
      if (system == nullptr) {
        *next = make_step(nullptr, 0, "dead");
      } else if (path_step* named = system->names.find(seen.number)) {
        *next = named;
      } else {
        *next = make_step(nullptr, seen.number);
        next = &(*next)->above;
        actor = seen.parent;
        if (actor.actor == nullptr) {
          *next = user_step();
        }
      }
    }
  } catch (...) {
    release(last);
    throw;
  }
  return last;
}

path_text* path_of(const actor_handle& to) { return make_path(step_of(to)); }

}  // namespace casty::detail
