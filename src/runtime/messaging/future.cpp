// Futures: asks of ordinary threads. `word` in the block of the ask is the state of the future:
//
//   open --then--> called       open --get--> blocked
//   blocked --end of a limited wait--> open
//   called --its guest is destroyed, or its fan-out ends--> open
//   open, called, blocked --reply--> done
//   called, blocked --deadline--> expired
//   any but expired --release--> left
//
// The thread that changes `called` to `done` calls the continuation. A reply that finds `expired`
// or `left` is destroyed. In all other states the future takes the reply.
#include <algorithm>
#include <utility>

#include "casty/runtime/ask.hpp"
#include "runtime/memory/brief_wait.hpp"
#include "runtime/messaging/abandonment.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_times.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/fan_out.hpp"
#include "runtime/messaging/foreign_waits.hpp"
#include "runtime/messaging/open_requests.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

enum state : std::uint32_t { open, blocked, called, done, expired, left };

[[nodiscard]] std::uint32_t state_of(const ask_state* block) noexcept {
  return __atomic_load_n(&block->word, __ATOMIC_ACQUIRE);
}

[[nodiscard]] bool move(ask_state* block, std::uint32_t from, std::uint32_t to) noexcept {
  return __atomic_compare_exchange_n(&block->word, &from, to, false, __ATOMIC_ACQ_REL,
                                     __ATOMIC_ACQUIRE);
}

constexpr std::uint8_t listener_flag = 32;

[[nodiscard]] bool has_listener(const ask_state* block) noexcept {
  return (block->head.flags & listener_flag) != 0;
}

// The first caller gets the listener.
void end_listener(ask_state* block, bool is_abandoned) noexcept {
  if (has_listener(block)) [[unlikely]] {
    const std::unique_ptr<abandonment_listener> listener(reinterpret_cast<abandonment_listener*>(
        __atomic_exchange_n(&block->head.next, nullptr, __ATOMIC_ACQ_REL)));
    if (listener != nullptr && is_abandoned) {
      listener->abandoned();
    }
  }
}

// A fan-out never expires: it completes with the replies that it has.
[[nodiscard]] bool expire(ask_state* block, std::uint32_t from, errc failure) noexcept {
  if (is_fan_out(block)) {
    expire_fan_out(block, failure);
    // The thread of the last reply may be completing it just now.
    wait_briefly([block] { return state_of(block) != blocked; });
    return false;
  }
  const bool has_expired = move(block, from, expired);
  if (has_expired) {
    end_listener(block, true);
  }
  return has_expired;
}

void refuse_on_actors_threads() {
  if (worker::runs_several_actors()) {
    throw error(errc::would_block,
                "an actor cannot block on a reply; use co_await or pipe_to_self, or in a hosted "
                "entity, send through ctx.outbox() or make the request with ctx.call");
  }
}

// The platform on which a thread waits. It outlives its system for as long as a thread waits on it.
struct waiting_platform {
  std::shared_ptr<default_platform> kept;
  scheduler* threads = nullptr;  // null: the system has ended
  duration now = {};
};
waiting_platform platform_of(ask_state* block) {
  worker_inbox& home = *block->home;
  home.wakers.fetch_add(1, std::memory_order_seq_cst);
  waiting_platform found;
  if (system_services* system = system_of(home)) {
    found = {system->owned_platform, system->platform.scheduler, system->now()};
  }
  home.wakers.fetch_sub(1, std::memory_order_release);
  return found;
}

[[nodiscard]] bool has_system_ended(const ask_state* block) noexcept {
  return system_of(*block->home) == nullptr;
}

// Waits while the future is `blocked`. False if `until` or the end of the system came first.
//
// A `reply_to` may have left the system, and the system keeps no list of the waiting threads,
// because each ask would pay for it. So a real thread looks for the end from time to time.
bool wait_until_replied(ask_state* block, const waiting_platform& platform, duration until) {
  constexpr duration look_interval = duration::milliseconds(100);
  duration next = platform.kept == nullptr ? until : std::min(until, platform.now + look_interval);
  while (state_of(block) == blocked) {
    if (!platform.threads->wait(block->word, blocked, next)) {
      if (next == until || has_system_ended(block)) {
        return false;
      }
      next = std::min(until, next + look_interval);
    }
  }
  return true;
}

// The worker that keeps the timeouts of futures. If the system has terminated, the first worker:
// its inbox is closed, so the request for a timeout is destroyed, which ends the future.
worker_inbox& timekeeper_of(worker_inbox& home) {
  const worker* worker = worker::current();
  if (worker != nullptr && &worker->system == system_of(home)) {
    return worker->system.timekeeper();  // the system cannot terminate during this turn
  }
  worker_inbox* keeper = &home;
  home.wakers.fetch_add(1, std::memory_order_seq_cst);
  if (system_services* system = system_of(home)) {
    keeper = &system->timekeeper();
  }
  home.wakers.fetch_sub(1, std::memory_order_release);
  return *keeper;
}

// Ends the future at its deadline, unless it has ended before.
void request_future_timeout(ask_state* block) {
  envelope* message = make_system_message<future_timeout>(system_message::set_future_timeout,
                                                          actor_handle{}, block);
  send_by(timekeeper_of(*block->home), message, block->timer.due);
}

// Calls the continuation of a future, which is often code of a user.
void call_then(ask_state* block, errc failure) noexcept {
  const no_turn outside;
  block->then(block, failure);
}

using guest_reference = std::shared_ptr<guest_wait>;

// Outside of actors, another thread may resume and end the guest as soon as `on_reply` is called.
[[gnu::noinline]] void await_as_guest(ask_state* block, std::coroutine_handle<> guest,
                                      guest_slot& slot, resumer thread) {
  const guest_reference wait = guest_wait::begin(guest, slot);
  auto* const argument = new guest_reference(wait);
  wait->future = block;
  if (thread == resumer::timekeeper) {
    wait->timekeeper = &timekeeper_of(*block->home);
  }
  if (wait->is_part_of_task()) {
    actor_in_turn()->rare->awaited = block;
  }
  send_awaited(block);
  on_reply(block, argument, [](ask_state* ended, errc failure) noexcept {
    const std::unique_ptr<guest_reference> notified(static_cast<guest_reference*>(ended->waiting));
    (*notified)->notify(failure);
  });
}

}  // namespace

ask_state* open_future(worker_inbox& home, const reply_operations& operations, duration deadline,
                       const actor_handle& receiver) {
  auto* block = static_cast<ask_state*>(allocate_block(operations.bytes));
  ::new (block) ask_state{};
  block->head.actor = receiver.actor;
  block->head.generation = receiver.generation;
  block->head.tag = pack_timeout(ask_timeout);
  block->head.kind = envelope_kind::reply;
  block->head.operations = &operations;
  block->ref_count = 1;
  block->holders = 2;
  block->of_thread = true;
  block->home = &home;
  block->timer.due = deadline.count();
  return block;
}

ask_state* open_ask(system_services* system, const reply_operations& operations,
                    const actor_handle& receiver) {
  const duration now = system->now();
  ask_state* const block =
      open_future(*system->first_inbox, operations, now + ask_timeout, receiver);
  if (receiver.actor != nullptr) {
    note_future(*system, block, now.count());
    sample_trace(*system);
    count_request(*system, block);
  }
  return block;
}

void listen_for_abandonment(ask_state* block,
                            std::unique_ptr<abandonment_listener> listener) noexcept {
  block->head.flags |= listener_flag;
  block->head.next = reinterpret_cast<envelope*>(listener.release());
}

void abandon_piped_future(ask_state* block) noexcept {
  if (block != nullptr && has_listener(block) && expire(block, called, errc::no_reply)) {
    call_then(block, errc::no_reply);
  }
}

bool is_ask_complete(const ask_state* block) noexcept { return state_of(block) == done; }

errc future_error(const ask_state* block) noexcept {
  return state_of(block) == done ? block->failure : errc::timeout;
}

bool is_future_abandoned(const ask_state* block) noexcept {
  const std::uint32_t seen = state_of(block);
  return seen == expired || seen == left;
}

std::int64_t awaited_until(const ask_state* block) noexcept {
  const std::uint32_t seen = state_of(block);
  if (seen == blocked || seen == called) {
    return load(block->timer.due);
  }
  return seen == expired ? 0 : INT64_MAX;
}

bool complete_future(ask_state* block) noexcept {
  const errc failure = block->failure;
  const bool is_counted = is_counted_request(block);
  note_end_of_future(block);
  end_listener(block, false);
  for (std::uint32_t seen = state_of(block);; seen = state_of(block)) {
    if (seen == expired || seen == left) {
      if (seen == left) {
        log_unseen_failure(block);
      }
      reply_to_dead_letters(block);
      destroy_reply(block);
      return false;
    }
    // When the future is done, its owner may terminate the system. `wakers` delays that.
    worker_inbox& home = *block->home;
    const std::uint32_t& word = block->word;
    home.wakers.fetch_add(1, std::memory_order_seq_cst);
    const bool moved = move(block, seen, done);
    if (moved && seen == blocked) {
      if (system_services* system = system_of(home)) {
        system->platform.scheduler->notify(word);
      }
    }
    home.wakers.fetch_sub(1, std::memory_order_release);
    if (!moved) {
      continue;
    }
    end_request_of(home, is_counted);
    if (seen == called) {
      call_then(block, failure);
    }
    return true;
  }
}

// A handler that is destroyed while it waits leaves a `future_wait`: in the block, or in a system
// message `wake` that is on its way.
void release_future(ask_state* block) noexcept {
  const std::uint32_t state = __atomic_exchange_n(&block->word, left, __ATOMIC_ACQ_REL);
  end_request_of(*block->home, state != done && is_counted_request(block));
  if (state == done) {
    destroy_reply(block);
  } else if (state == expired) {
    __atomic_store_n(&block->word, expired, __ATOMIC_RELEASE);  // its request may be skipped
    note_end_of_future(block);
  } else if (is_fan_out(block)) {
    abandon_fan_out(block, false);
  } else {
    end_listener(block, true);
  }
  if (block->phase == ask_phase::awaited && block->waiting != nullptr) {
    forget_awaited(block);
    auto* wait = static_cast<future_wait*>(block->waiting);
    if (state == called) {
      free_block(wait, sizeof(future_wait));
    } else {
      wait->cancelled = true;
    }
  }
  release_holder(block);
}

errc wait_for_reply(ask_state* block) {
  refuse_on_actors_threads();
  if (!move(block, open, blocked)) {
    return future_error(block);  // has ended; its system may be gone
  }
  const waiting_platform platform = platform_of(block);
  if (platform.threads == nullptr) {
    return expire(block, blocked, errc::system_terminated) ? errc::system_terminated
                                                           : future_error(block);
  }
  const duration until = duration::nanoseconds(block->timer.due);
  if (!wait_until_replied(block, platform, until)) {
    const errc failure = has_system_ended(block) ? errc::system_terminated : errc::timeout;
    if (expire(block, blocked, failure)) {
      return failure;
    }
  }
  return future_error(block);
}

bool wait_for_reply_within(ask_state* block, duration wait_max) {
  refuse_on_actors_threads();
  if (!move(block, open, blocked)) {
    return true;
  }
  const waiting_platform platform = platform_of(block);
  const duration due = duration::nanoseconds(block->timer.due);
  const bool is_over = platform.threads == nullptr || due - platform.now <= wait_max;
  if (platform.threads != nullptr) {
    (void)wait_until_replied(block, platform, is_over ? due : platform.now + wait_max);
  }
  return !move(block, blocked, open) || is_over || has_system_ended(block);
}

void on_reply(ask_state* block, void* argument, void (*then)(ask_state*, errc) noexcept) {
  block->waiting = argument;
  block->then = then;
  // A future without a deadline needs no timeout: it ends with the last copy of its `reply_to`.
  if (block->timer.due == duration::max().count() && move(block, open, called)) {
    return;
  }
  add_holder(block);
  if (move(block, open, called)) {
    request_future_timeout(block);
  } else {
    release_holder(block);
    call_then(block, future_error(block));
  }
}

bool set_callback(ask_state* block, void* argument,
                  void (*then)(ask_state*, errc) noexcept) noexcept {
  block->waiting = argument;
  block->then = then;
  return move(block, open, called);
}

bool withdraw_callback(ask_state* block, bool has_expired) noexcept {
  return move(block, called, has_expired ? expired : open);
}

// The request has reached no worker: its system has terminated.
future_timeout::~future_timeout() {
  if (block != nullptr) {
    abandon_future_timeout(block);
  }
}

void abandon_future_timeout(ask_state* block) noexcept {
  if (expire(block, called, errc::system_terminated)) {
    call_then(block, errc::system_terminated);
  }
  release_holder(block);
}

// Called when the request arrives at its worker, and again when its timer is due.
void set_future_timeout(worker& worker, ask_state* block) noexcept {
  const std::uint32_t seen = state_of(block);
  if ((seen == open || seen == called) && block->timer.due > worker.now) {
    worker.ask_timeouts.set(block->timer);
    return;
  }
  if (seen == called && expire(block, called, errc::timeout)) {
    call_then(block, errc::timeout);
  }
  release_holder(block);
}

void withdraw_guest(ask_state* future) noexcept {
  if (move(future, called, open)) {
    delete static_cast<guest_reference*>(future->waiting);
  }
}

bool await_future(ask_state* block, std::coroutine_handle<> waiting, task_promise_base* promise,
                  guest_slot& slot, resumer thread) {
  const cell* const running = actor_in_turn();
  if (running != nullptr &&
      actor_handle{block->head.actor, block->head.generation} == handle_of(running)) {
    return false;
  }
  if (running == nullptr || promise == nullptr || promise->is_outside_of_actor) [[unlikely]] {
    if (promise != nullptr) {
      promise->is_outside_of_actor = true;
    }
    await_as_guest(block, waiting, slot, thread);
    return true;
  }
  const actor_handle self = handle_of(running);
  rare_data_of(self.actor).awaited = block;
  auto* wait = ::new (allocate_block(sizeof(future_wait))) future_wait{self, waiting, block, false};
  block->phase = ask_phase::awaited;
  on_reply(block, wait, [](ask_state* ended, errc) noexcept {
    auto* woken_by = static_cast<future_wait*>(ended->waiting);
    post(make_system_message<future_wakeup>(system_message::wake, woken_by->actor, woken_by));
  });
  send_awaited(block);
  return true;
}

future_wakeup::~future_wakeup() {
  if (wait != nullptr) {
    free_block(wait, sizeof(future_wait));
  }
}

void wake_for_future(worker& worker, future_wait* wait) noexcept {
  if (!wait->cancelled) {
    wait->block->waiting = nullptr;
    cell* actor = wait->actor.actor;
    if (load(actor->generation) != wait->actor.generation) [[unlikely]] {
      return;  // the frame has outlived its actor: see foreign_stop.hpp
    }
    rare_data_of(actor).resume.push(wait->waiting);
    actor->flags |= resumable;
    worker.schedule(actor);
  }
}

// The envelope is allocated now, so that the mapper knows its holder. The mapper ends with its
// actor, while the future may end at any time on any thread.
void pipe_future(ask_state* block, cell* self, pipe* mapper) {
  envelope* end = make_system_message<piped_end>(system_message::pipe, handle_of(self), mapper,
                                                 block, ask_failure{});
  link_pipe(self, mapper, end);
  block->phase = ask_phase::piped;
  on_reply(block, end, [](ask_state* ended, errc failure) noexcept {
    auto* message = static_cast<envelope*>(ended->waiting);
    payload_of<piped_end>(message).failure = failure_of(ended, failure);
    post(message);
  });
}

}  // namespace casty::detail
