#include "casty/runtime/local_worker.hpp"

#include <atomic>
#include <exception>
#include <memory>
#include <mutex>

#include "runtime/scheduler/local_slot.hpp"
#include "runtime/system/engine.hpp"

namespace casty {

namespace {

// Unique in the process, so that no system accepts the worker of another one.
constinit std::atomic<std::uint64_t> last_local_worker_id = 0;

// An exception would pass through the code of the event loop, which may be written in C.
void run_from_loop(detail::local_slot& slot, std::uint64_t id, duration budget,
                   detail::worker_inbox& home) noexcept try {
  (void)slot.run_for(id, budget);
} catch (...) {
  if (slot.repeat_request(id)) {
    detail::use_system_of(home, [](const detail::system_services& system) {
      system.log.write_exception("a local_run was refused, and wake will be called again",
                                 std::current_exception());
    });
  }
}

}  // namespace

struct detail::local_worker_state {
  std::uint64_t id = ++last_local_worker_id;
  std::shared_ptr<local_slot> slot;
  std::shared_ptr<local_wake> wake;
};

local_worker_id::local_worker_id(const local_worker* worker) noexcept
    : number_(worker == nullptr ? 0 : worker->state_->id) {}

local_worker::local_worker(actor_system& system, const local_worker_options& options) {
  const detail::engine& engine = detail::engine_of(*detail::services_of(system));
  if (engine.owned_platform == nullptr && !engine.platform.scheduler->chooses()) {
    throw error(errc::bad_argument,
                "a local_worker needs the default platform, a test system or a simulation");
  }
  if (!options.bind_on_first_run) {
    detail::refuse_system_thread();
  }
  auto state = std::make_unique<detail::local_worker_state>();
  if (options.wake) {
    using callback = detail::shared_function<void()>;
    state->wake = std::make_shared<detail::local_wake>();
    // The first call follows a spawn, and the destructor waits for the last one.
    state->wake->call = callback([own = state.get(), options, home = engine.first_inbox] {
      options.wake(
          local_run(callback([slot = own->slot, id = own->id, budget = options.budget, home] {
            run_from_loop(*std::shared_ptr(slot), id, budget, *home);
          })));
    });
  }
  state->slot = engine.locals->open(state->id, state->wake, !options.bind_on_first_run,
                                    engine.shutdown_deadline);
  state_ = state.release();
}

local_worker::~local_worker() {
  const std::unique_ptr<detail::local_worker_state> state(state_);
  state->slot->close(state->id);
  if (state->wake != nullptr) {
    const std::lock_guard lock(state->wake->mutex);
    state->wake->call = {};
  }
}

// A run has its own reference to the slot, because this object may be destroyed meanwhile.
bool local_worker::run_for(duration budget) {
  return std::shared_ptr(state_->slot)->run_for(state_->id, budget);
}

void local_worker::run() { std::shared_ptr(state_->slot)->run(state_->id); }

void local_worker::stop() noexcept { std::shared_ptr(state_->slot)->stop(state_->id); }

bool local_worker::has_stopped() const noexcept { return state_->slot->id() != state_->id; }

}  // namespace casty
