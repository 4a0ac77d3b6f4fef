#include "runtime/actor/foreign_stop.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <unordered_set>
#include <utility>

#include "runtime/actor/spans.hpp"
#include "runtime/messaging/foreign_waits.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Long, because the alternative is to leak the state.
constexpr duration foreign_delay_max = duration::seconds(30);
// After the destructor of the state, which should have cancelled the operations of its tasks.
constexpr duration foreign_delay_without_state_max = duration::seconds(1);
// Also the limit in a terminating system, which has waited for its handlers already.
constexpr duration foreign_check_interval = duration::milliseconds(20);

// Memory that is leaked on purpose. The list lets leak checkers reach it.
struct leaked_actor {
  leaked_actor* next = nullptr;
  std::list<std::shared_ptr<foreign_wait>> waits;
  waiting_handler handler = {};
  interceptor* interceptors = nullptr;
  std::array<unsigned char, slot_bytes> slot = {};
};
constinit std::atomic<leaked_actor*> leaked_actors = nullptr;

const foreign_wait* delaying_wait_of(const cell* actor) noexcept {
  for (const auto& each : actor->rare->foreign->tasks) {
    if (each->keeps_frames() || ((actor->flags & waiting) != 0 && each->is_held())) {
      return each.get();
    }
  }
  return nullptr;
}

// False once the time limit has passed.
bool extend_foreign_delay(worker& worker, cell* actor) noexcept {
  foreign_waits& waits = *actor->rare->foreign;
  const duration now = worker.system.now();
  const duration since = waits.delayed_since.value_or(now);
  const duration limit =
      actor->operations == nullptr ? foreign_delay_without_state_max : foreign_delay_max;
  if (now - since >= (worker.shutting_down ? foreign_check_interval : limit)) {
    return false;
  }
  waits.delayed_since = since;
  timer_wheel::cancel(waits.next_check);
  waits.next_check.actor = actor;
  waits.next_check.due = (now + foreign_check_interval).count();
  waits.next_check.on_expired = [](detail::worker& owner, worker_timer& expired) noexcept {
    owner.schedule(expired.actor);
  };
  worker.timers.set(waits.next_check);
  return true;
}

void log_foreign_delay(worker& worker, const cell* actor, std::string_view text) noexcept {
  const foreign_wait* const wait = delaying_wait_of(actor);
  if (wait != nullptr && !worker.system.is_killed) {
    worker.system.log.write(log_level::error, text, {{"awaits", wait->name()}},
                            any_ref(handle_of(actor)).path());
  }
}

void leak_actor(worker& worker, cell* actor) {
  rare_data& rare = *actor->rare;
  auto* const leaked = new leaked_actor;
  leaked->next = leaked_actors.exchange(leaked);
  leaked->waits = rare.foreign->tasks;
  for (const auto& each : leaked->waits) {
    each->leak();
  }
  if ((actor->flags & waiting) != 0) {
    actor->flags &= static_cast<std::uint16_t>(~waiting);
    abandon_span(worker, actor);
    leaked->handler = std::exchange(rare.waiting, {});
    ++worker.dead;
    ++worker.dead_by_reason[static_cast<unsigned>(dead_letter_reason::stopped)];
  }
  if (std::exchange(actor->operations, nullptr) != nullptr) {
    rare.leaks_state = true;
    std::ranges::copy(actor->slot, leaked->slot.begin());
    leaked->interceptors = std::exchange(rare.interceptors, nullptr);
    rare.base = nullptr;
  }
}

// Guests that are not part of a task continue, because the handler may wait for them in a way that
// casty cannot see.
void resume_only_guests(cell* actor) {
  rare_data& rare = *actor->rare;
  while (rare.resume.size() != 0) {
    std::unordered_set<const void*> due;
    for (std::size_t at = 0; at < rare.resume.size(); ++at) {
      due.insert(rare.resume.take(at).address());
    }
    rare.resume.clear();
    rare.awaited = nullptr;
    const auto guests = rare.foreign->guests;
    for (const auto& each : guests) {
      if (!each->is_part_of_task() && due.contains(each->wakeup().address())) {
        each->complete();
      }
    }
  }
  actor->flags &= static_cast<std::uint16_t>(~resumable);
}

}  // namespace

bool settle_foreign_waits(cell* actor) noexcept {
  foreign_waits& waits = *actor->rare->foreign;
  resume_only_guests(actor);
  const auto tasks = waits.tasks;
  for (const auto& each : tasks) {
    if (each->has_returned()) {
      each->complete();
    }
  }
  if (const foreign_wait* const wait = delaying_wait_of(actor)) {
    wait->show();
    return false;
  }
  timer_wheel::cancel(waits.next_check);
  waits.delayed_since.reset();
  return true;
}

bool may_continue_restart(worker& worker, cell* actor) noexcept {
  if (settle_foreign_waits(actor) || actor->operations == nullptr) {
    return true;
  }
  if (!extend_foreign_delay(worker, actor)) {
    log_foreign_delay(worker, actor,
                      "the actor stops instead of restarting, because another library has not "
                      "resumed its coroutine; if the awaitable is the program's own, specialize "
                      "casty::cancels_on_destruction; otherwise give the operation a timeout");
    actor->rare->foreign->delayed_since.reset();
    actor->flags |= stop_requested;
  }
  return false;
}

bool may_continue_stop(worker& worker, cell* actor) noexcept {
  if (settle_foreign_waits(actor)) {
    return true;
  }
  if (extend_foreign_delay(worker, actor)) {
    return false;
  }
  log_foreign_delay(worker, actor,
                    "the actor stops and leaks memory, because another library has not resumed its "
                    "coroutine; if the awaitable is the program's own, specialize "
                    "casty::cancels_on_destruction; otherwise cancel the operation in post_stop");
  leak_actor(worker, actor);
  return true;
}

}  // namespace casty::detail
