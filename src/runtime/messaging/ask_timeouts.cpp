// Changes the timeout of an ask. Its timer stays on the worker on which the ask was opened.
#include <algorithm>

#include "casty/runtime/ask.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_times.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/fan_out.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

void end_timer_but_keep_deadline(worker& home, ask_state* block) noexcept {
  timer_wheel::cancel(block->timer);
  if (const std::int64_t due = load(block->timer.due); due < 0) {  // the span has not begun
    store(block->timer.due, (home.system.now() + duration::nanoseconds(~due)).count());
  }
  note_end_of_ask(home, block);
}

[[gnu::always_inline]] inline void set_own_timeout(ask_state* block, duration timeout) noexcept {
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

// Not inlined: the common case needs fewer registers.
[[gnu::noinline]] void set_timeout_of_fan_out(ask_state* whole, duration timeout) noexcept {
  show_timeout_to_parts(whole, timeout);
  set_own_timeout(whole, timeout);
}

}  // namespace

changed_timeout::changed_timeout(ask_state* ask, duration span, bool is_deadline_kept) noexcept
    : block(ask), timeout(span), keeps_deadline(is_deadline_kept) {
  add_holder(block);
}

changed_timeout::~changed_timeout() { release_holder(block); }

forwarded_timeout::forwarded_timeout(ask_state* ask) noexcept : block(ask) { add_holder(block); }

forwarded_timeout::~forwarded_timeout() { release_holder(block); }

void change_timeout(worker& worker, const changed_timeout& change) noexcept {
  if (change.keeps_deadline) {
    end_timer_but_keep_deadline(worker, change.block);
    return;
  }
  timer_wheel::withdraw(change.block->timer);
  if (change.timeout.count() != 0) {
    store(change.block->timer.due, (worker.system.now() + change.timeout).count());
    worker.ask_timeouts.set(change.block->timer);
  } else {
    note_end_of_ask(worker, change.block);
  }
}

void orphan_ask(ask_state* block) noexcept {
  block->phase = ask_phase::abandoned;
  if (!block->has_timeout) {
    return;
  }
  block->has_timeout = false;
  if (block->home == current_inbox) {
    end_timer_but_keep_deadline(*current_worker, block);
  } else {
    send_to(*block->home,
            make_system_message<changed_timeout>(system_message::change_timeout, actor_handle{},
                                                 block, duration(), true));
  }
  if (is_fan_out(block)) {
    abandon_fan_out(block, true);
  }
}

void set_timeout(ask_state* block, duration timeout) noexcept {
  if (is_fan_out(block)) [[unlikely]] {
    set_timeout_of_fan_out(block, timeout);
  } else {
    set_own_timeout(block, timeout);
  }
}

}  // namespace casty::detail
