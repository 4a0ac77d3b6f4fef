// Asks of actors, and the functions that asks of actors and asks of threads share.
#include "runtime/messaging/ask.hpp"

#include <algorithm>
#include <cstddef>
#include <new>
#include <utility>

#include "casty/runtime/ask.hpp"
#include "core/assert.hpp"
#include "runtime/messaging/ask_resumption.hpp"
#include "runtime/messaging/ask_times.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/fan_out.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/messaging/reply_gate.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// The asker gets the timeout as its message. A reply that arrives later becomes a dead letter.
void end_pipe_by_timeout(worker& worker, ask_state* block) noexcept {
  cell* actor = block->head.actor;
  auto* mapper = static_cast<pipe*>(block->waiting);
  mapper->holder = make_system_message<piped_end>(system_message::pipe, handle_of(actor), mapper,
                                                  nullptr, failure_of(block, errc::timeout));
  block->phase = ask_phase::abandoned;
  worker.enqueue(actor, mapper->holder);
}

// All cases of `await_reply`. Not inlined: the common case needs no stack frame.
[[gnu::noinline]] bool await_reply_slowly(ask_state* block, std::coroutine_handle<> waiting) {
  worker& worker = *worker::current();
  const bool asks_itself = block->receiver == worker.running &&
                           block->asked_generation == load(worker.running->generation);
  if (asks_itself) {
    return false;
  }
  if (block->phase == ask_phase::expired) {
    schedule_resume(worker, worker.running, waiting);
    return true;
  }
  block->phase = ask_phase::awaited;
  block->waiting = waiting.address();
  block->head.actor->rare->awaited = block;
  send_awaited(block);
  if (is_fan_out(block)) {
    refuse_parts_to_asker(block);
  }
  return true;
}

// The asker has moved to another worker. Not inlined: the common case needs fewer registers.
[[gnu::noinline]] void cancel_timeout_on_other_worker(ask_state* block) noexcept {
  send_to(*block->home, make_system_message<changed_timeout>(system_message::change_timeout,
                                                             actor_handle{}, block, duration()));
}

// True while a stop or a restart destroys the suspended handler of the running actor. The handler
// may hold further asks besides the one that it awaits.
[[nodiscard]] bool is_dropping_handler() noexcept {
  const cell* const actor = current_worker == nullptr ? nullptr : current_worker->running;
  return actor != nullptr && (actor->flags & (stopping | restarting)) != 0 &&
         actor->rare != nullptr && actor->rare->waiting.message != nullptr;
}

// An ask that is discarded on purpose is like a tell, so it loses its deadline.
void abandon_ask(ask_state* block) noexcept {
  if (block->phase == ask_phase::awaited || block->phase == ask_phase::expired) {
    forget_awaited(block);
  }
  if (block->phase == ask_phase::awaited || is_dropping_handler()) {
    orphan_ask(block);
    return;
  }
  cancel_timeout(block);
  block->phase = ask_phase::abandoned;
  if (is_fan_out(block)) {
    abandon_fan_out(block, false);
  }
}

// Returns the block, so that its caller needs no register across the call.
[[gnu::noinline]] ask_state* begin_timed_ask(worker& worker, ask_state* block) noexcept {
  begin_timing(worker, block);
  return block;
}

[[gnu::always_inline]] inline ask_state* open_ask_in(void* storage, cell* asker,
                                                     const reply_operations& operations,
                                                     const actor_handle& receiver) noexcept {
  worker& worker = *worker::current();
  // Futures and pipes write the fields that only they use. All other fields are written once here,
  // so that the compiler combines the writes of neighbouring fields. Reading these fields back at
  // once would be slow.
  auto* block = ::new (storage) ask_state;
  block->head.actor = asker;
  block->head.generation = load(asker->generation);
  block->head.tag = pack_timeout(ask_timeout);
  block->head.kind = envelope_kind::reply;
  block->head.flags = 0;
  block->head.operations = &operations;
  block->ref_count = 1;
  block->holders = 1;
  block->asked_generation = receiver.generation;
  block->has_replier = 0;
  block->failure = errc{};
  block->phase = ask_phase::open;
  block->has_timeout = true;
  block->of_thread = false;
  block->home = worker.inbox;
  block->waiting = nullptr;
  block->receiver = receiver.actor;
  block->timer.due = timer_wheel::due_after(ask_timeout);
  worker.ask_timeouts.set_span(block->timer);
  if (receiver.actor != nullptr) [[likely]] {  // not a sleep, or an operation of a journal
    ++worker.stats.asks;
    if (worker.stats.may_time_ask) [[unlikely]] {
      return begin_timed_ask(worker, block);
    }
  }
  return block;
}

// All cases of `open_ask`. Not inlined: the common case needs no stack frame.
[[gnu::noinline]] ask_state* open_ask_slowly(cell* asker, const reply_operations& operations,
                                             const actor_handle& receiver) {
  (void)rare_data_of(asker);  // allocates the extension, which awaiting and piping use
  return open_ask_in(allocate_block(operations.bytes), asker, operations, receiver);
}

[[nodiscard]] bool has_free_block(std::uint32_t bytes) noexcept {
  return own_blocks[units_of(bytes) - 1].first != nullptr;
}

// All cases of `release_asker`. Not inlined: the common case needs no stack frame.
[[gnu::noinline]] void release_asker_slowly(ask_state* block) noexcept {
  if (block->of_thread) {
    release_future(block);
  } else if (block->phase == ask_phase::ready) {
    destroy_reply(block);
    release_holder(block);
  } else {
    abandon_ask(block);
  }
}

}  // namespace

void forget_awaited(const ask_state* block) noexcept {
  const worker* const current = worker::current();
  if (current != nullptr && current->running != nullptr && current->running->rare != nullptr &&
      current->running->rare->awaited == block) {
    current->running->rare->awaited = nullptr;
  }
}

void cancel_timeout(ask_state* block) noexcept {
  if (!block->has_timeout) {
    return;
  }
  block->has_timeout = false;
  if (block->home == current_inbox) [[likely]] {
    timer_wheel::withdraw(block->timer);
    note_end_of_ask(*current_worker, block);
  } else {
    cancel_timeout_on_other_worker(block);
  }
}

ask_state* open_ask(cell* asker, const reply_operations& operations, const actor_handle& receiver) {
  // With a constant size, the allocation need not wait for the load of `operations.bytes`.
  constexpr std::uint32_t usual_bytes = reply_bytes<std::int64_t>;
  constexpr std::uint32_t entity_bytes = usual_bytes + entity_id_text_bytes;
  if (asker->rare != nullptr) [[likely]] {
    if (operations.bytes == usual_bytes && has_free_block(usual_bytes)) [[likely]] {
      return open_ask_in(allocate_block(usual_bytes), asker, operations, receiver);
    }
    if (operations.bytes == entity_bytes && has_free_block(entity_bytes)) {
      return open_ask_in(allocate_block(entity_bytes), asker, operations, receiver);
    }
  }
  return open_ask_slowly(asker, operations, receiver);
}

void release_holder(ask_state* block) noexcept {
  CASTY_ASSERT(__atomic_load_n(&block->holders, __ATOMIC_ACQUIRE) != 0, "an ask is freed once");
  if (__atomic_load_n(&block->holders, __ATOMIC_ACQUIRE) == 1 ||
      (__atomic_fetch_sub(&block->holders, 1, __ATOMIC_ACQ_REL) & holder_bits::holders) == 1) {
    free_envelope_quickly(&block->head);
  }
}

void release_asker(ask_state* block) noexcept {
  if (!block->of_thread && block->phase == ask_phase::ready &&
      block->head.operations->destroy == nullptr) [[likely]] {
    release_holder(block);
  } else {
    release_asker_slowly(block);
  }
}

bool await_reply(ask_state* block, std::coroutine_handle<> waiting) {
  const cell* const running = worker::current()->running;
  if (running == nullptr || block->receiver == running || block->phase == ask_phase::expired ||
      (running->flags & defers_replies) != 0) [[unlikely]] {
    return await_reply_slowly(block, waiting);
  }
  block->phase = ask_phase::awaited;
  block->waiting = waiting.address();
  block->head.actor->rare->awaited = block;
  return true;
}

void pipe_reply(ask_state* block, pipe* mapper) noexcept {
  worker& worker = *worker::current();
  cell* actor = block->head.actor;
  block->waiting = mapper;
  link_pipe(actor, mapper, &block->head);
  if (block->phase == ask_phase::ready) {
    worker.enqueue(actor, &block->head);
  } else if (block->phase == ask_phase::expired) {
    end_pipe_by_timeout(worker, block);
  } else {
    block->phase = ask_phase::piped;
  }
}

void expire_ask(worker& worker, ask_state* block) noexcept {
  if (block->of_thread) {
    set_future_timeout(worker, block);
    return;
  }
  if (load(block->head.actor->owner) != worker.inbox) {
    const actor_handle asker{block->head.actor, block->head.generation, 0};
    post(make_system_message<forwarded_timeout>(system_message::forward_timeout, asker, block));
  } else {
    end_by_timeout(worker, block);
  }
}

void end_by_timeout(worker& worker, ask_state* block) noexcept {
  if (!block->has_timeout) {
    return;  // the reply has arrived meanwhile
  }
  if (is_fan_out(block)) {
    expire_fan_out(block, errc::timeout);
    return;
  }
  cancel_timeout(block);  // the actor may have set a new timeout
  cell* actor = block->head.actor;
  const ask_phase phase = block->phase;
  block->phase = ask_phase::expired;
  if (phase == ask_phase::awaited && is_asker_alive(block)) {
    schedule_resume(worker, actor, std::coroutine_handle<>::from_address(block->waiting));
  } else if (phase == ask_phase::piped) {
    end_pipe_by_timeout(worker, block);
  }
}

void report_callback(const ask_state* ask) noexcept {
  if (system_services* system = system_of(*ask->home)) {
    system->log.write_exception("the callback of a future threw", std::current_exception());
  }
}

}  // namespace casty::detail
