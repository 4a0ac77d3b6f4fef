// Changes the timeout of an ask. Its timer stays on the worker on which the ask was opened.
#include <algorithm>

#include "casty/runtime/ask.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_times.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

changed_timeout::changed_timeout(ask_state* ask, duration span) noexcept
    : block(ask), timeout(span) {
  add_holder(block);
}

changed_timeout::~changed_timeout() { release_holder(block); }

forwarded_timeout::forwarded_timeout(ask_state* ask) noexcept : block(ask) { add_holder(block); }

forwarded_timeout::~forwarded_timeout() { release_holder(block); }

void change_timeout(worker& worker, const changed_timeout& change) noexcept {
  timer_wheel::withdraw(change.block->timer);
  if (change.timeout.count() != 0) {
    store(change.block->timer.due, (worker.system.now() + change.timeout).count());
    worker.ask_timeouts.set(change.block->timer);
  } else {
    note_end_of_ask(worker, change.block);
  }
}

void set_timeout(ask_state* block, duration timeout) noexcept {
  __atomic_store_n(&block->head.tag, pack_timeout(timeout), __ATOMIC_RELAXED);
  if (block->of_thread) {
    if (const system_services* system = system_of(*block->home)) {
      store(block->timer.due, (system->now() + timeout).count());
    }
    return;
  }
  if (!block->has_timeout) {
    return;
  }
  if (block->home == current_inbox) [[likely]] {
    timer_wheel::cancel(block->timer);
    store(block->timer.due, timer_wheel::due_after(timeout));
    worker::current()->ask_timeouts.set_span(block->timer);
  } else {
    send_to(*block->home, make_system_message<changed_timeout>(
                              system_message::change_timeout, actor_handle{}, block,
                              std::max(timeout, duration::nanoseconds(1))));
  }
}

}  // namespace casty::detail
