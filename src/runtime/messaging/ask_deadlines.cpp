#include "runtime/messaging/ask_deadlines.hpp"

#include <algorithm>

#include "runtime/messaging/ask.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// A negative `due` is a span that has not begun.
bool has_deadline(std::int64_t due) noexcept { return due >= 0 && due != INT64_MAX; }

// A future keeps its deadline if it was destroyed with the coroutine that awaited it. `phase` is
// constant once the owner has released the future.
std::int64_t due_of_future(const ask_state* ask) noexcept {
  const bool is_abandoned = is_future_abandoned(ask);
  const std::int64_t due = awaited_until(ask);
  const bool is_released = is_abandoned && due == INT64_MAX;
  return is_released && ask->phase == ask_phase::awaited ? load(ask->timer.due) : due;
}

}  // namespace

bool ask_deadline::is_late() const noexcept {
  return timeout != UINT16_MAX && left.count() <= unpack_timeout(timeout).count() / 2;
}

ask_deadline deadline_of(const ask_state* ask, duration now) noexcept {
  const std::int64_t due = ask->of_thread ? due_of_future(ask) : load(ask->timer.due);
  if (!has_deadline(due)) {
    return {};
  }
  return {std::max(duration::nanoseconds(due) - now, duration()), load(ask->head.tag)};
}

ask_deadline deadline_of(const ask_state* ask) noexcept {
  if (!ask->of_thread && !has_deadline(load(ask->timer.due))) {
    return {};  // without a reading of the clock
  }
  const worker* const current = worker::current();
  if (current != nullptr && &current->system == system_of(*ask->home)) {
    return deadline_of(ask, current->system.now());
  }
  ask_deadline found;
  use_system_of(*ask->home, [&](system_services& home) { found = deadline_of(ask, home.now()); });
  return found;
}

void show_deadline(ask_state* ask, const ask_deadline& deadline, duration now) noexcept {
  store(ask->head.tag, deadline.timeout);
  store(ask->timer.due, (now + deadline.left).count());
}

bool is_late(const ask_state* block) noexcept { return deadline_of(block).is_late(); }

}  // namespace casty::detail
