#include "runtime/messaging/blocked_sends.hpp"

#include <algorithm>
#include <list>
#include <new>
#include <utility>

#include "casty/core/reply_to.hpp"
#include "casty/runtime/ask.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/messaging/permit_counters.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// The reply to a blocked sender whose message was accepted. It is an error code without a value,
// because a value for a sender that no longer waits would become a dead letter.
struct accepted {};
constexpr errc accepted_code = errc::no_reply;

// The receiver and a `waiting_send` each have a reference to the ask. The first one that claims it
// ends the wait, and the other one releases its reference here.
[[nodiscard]] bool claim_sender(ask_state* sender) noexcept {
  if (__atomic_exchange_n(&sender->has_replier, std::uint8_t{1}, __ATOMIC_ACQ_REL) == 0) {
    return true;
  }
  drop_reference(sender);
  return false;
}

// Null unless the sender is an actor for which other senders can wait.
[[nodiscard]] const cell* waiter_of(const ask_state* send) noexcept {
  return !send->of_thread && counter_number_of(send->head.actor) != 0 ? send->head.actor : nullptr;
}

void end_wait(system_services& system, const ask_state* send) noexcept {
  if (const cell* const waiter = waiter_of(send)) {
    system.blocked_senders.end(waiter, send);
  }
}

[[nodiscard]] bool is_cancelled(const blocked_send& waiting) noexcept {
  return __atomic_load_n(&waiting.sender->has_replier, __ATOMIC_ACQUIRE) != 0;
}

// The entries leave the list before they are destroyed, because a destructor may send.
void remove_cancelled_sends(std::list<blocked_send>& blocked) noexcept {
  std::list<blocked_send> cancelled;
  for (auto next = blocked.begin(); next != blocked.end();) {
    if (const auto each = next++; is_cancelled(*each)) {
      cancelled.splice(cancelled.end(), blocked, each);
    }
  }
}

struct room_request : worker_call {
  bool is_urgent;
  const cell* router;
  std::shared_ptr<void> listener;
};

void add_room_listener(worker& worker, cell* receiver, worker_call& call) {
  auto& request = static_cast<room_request&>(call);
  if ((receiver->flags & (bounded | ending)) == bounded &&
      is_full(handle_of(receiver), request.is_urgent)) {
    receiver->rare->bound->class_of(request.is_urgent)
        .room_listeners.push_back(std::move(request.listener));
    break_cycle(worker.system, request.router);
  }
}

struct failing_send : worker_call {
  const ask_state* send;  // may have ended
  bool is_urgent;
};

// Looks again, because another send of the cycle may have failed meanwhile.
void fail_send_of_cycle(worker& worker, cell* receiver, worker_call& call) {
  const auto& failing = static_cast<failing_send&>(call);
  auto& blocked = receiver->rare->bound->class_of(failing.is_urgent).blocked_sends;
  const auto found = std::ranges::find(blocked, failing.send, &blocked_send::sender);
  if (found != blocked.end() &&
      worker.system.blocked_senders.find_send_to_fail(waiter_of(found->sender))) {
    blocked_send refused = std::move(*found);
    blocked.erase(found);
    refuse_send(worker, refused, dead_letter_reason::overflow);
  }
}

}  // namespace

void accept_send(worker& worker, blocked_send& waiting) noexcept {
  end_wait(worker.system, waiting.sender);
  envelope* message = std::exchange(waiting.message, nullptr);
  ask_state* const sender = std::exchange(waiting.sender, nullptr);
  if (!claim_sender(sender)) {
    unreserve({message->actor, message->generation, 0}, message->operations->is_urgent);
    discard(message);
    return;
  }
  message->flags |= envelope::has_permit;
  worker.deliver(message);
  send_reply(sender, accepted_code);
}

void refuse_send(worker& worker, blocked_send& waiting, dead_letter_reason reason) noexcept {
  end_wait(worker.system, waiting.sender);
  envelope* const message = std::exchange(waiting.message, nullptr);
  ask_state* const sender = std::exchange(waiting.sender, nullptr);
  if (!claim_sender(sender)) {
    discard(message);
    return;
  }
  ++worker.arrived;
  worker.to_dead_letters(message, reason);
  send_reply(sender,
             reason == dead_letter_reason::overflow ? errc::mailbox_full : errc::dead_target);
}

void on_blocked_send(worker& worker, cell* actor, blocked_send& made) noexcept {
  const bool is_urgent = made.message->operations->is_urgent;
  if (actor == nullptr) {
    refuse_send(worker, made, dead_letter_reason::no_such_actor);
  } else if ((actor->flags & ending) != 0 || (actor->flags & bounded) == 0) {
    refuse_send(worker, made, dead_letter_reason::stopped);
  } else if (actor->rare->bound->class_of(is_urgent).blocked_sends.empty() &&
             reserve(handle_of(actor), is_urgent) == permit_state::reserved) {
    accept_send(worker, made);
  } else {
    const cell* const waiter = waiter_of(made.sender);
    actor->rare->bound->class_of(is_urgent).blocked_sends.push_back(std::move(made));
    if (waiter != nullptr) {
      break_cycle(worker.system, waiter);
    }
  }
}

void listen_for_room(const actor_handle& receiver, bool is_urgent, const cell* router,
                     std::shared_ptr<void> listener) {
  post(make_system_message<room_request>(system_message::call, receiver,
                                         worker_call{&add_room_listener}, is_urgent, router,
                                         std::move(listener)));
}

void break_cycle(system_services& system, const cell* waiter) noexcept {
  if (const auto stuck = system.blocked_senders.find_send_to_fail(waiter)) {
    post(make_system_message<failing_send>(system_message::call, stuck->receivers.front(),
                                           worker_call{&fail_send_of_cycle}, stuck->send,
                                           stuck->is_urgent));
  }
}

blocked_send::~blocked_send() {
  if (sender == nullptr) {
    return;
  }
  if (claim_sender(sender)) {
    to_dead_letters(nullptr, message, dead_letter_reason::system_terminated);
    send_reply(sender, errc::system_terminated);
  } else {
    discard(message);
  }
}

ask_state* block_until_permit(envelope* message, std::coroutine_handle<> waiting) {
  worker& worker = *worker::current();
  if (message->actor == worker.running) {
    discard(message);
    throw error(errc::mailbox_full, "an actor cannot wait for capacity in its own mailbox");
  }
  ask_state* block = open_ask(worker.running, reply_operations_of<accepted>);
  cancel_timeout(block);  // a blocked send has no timeout
  (void)await_reply(block, waiting);
  attach_trace(message);
  if (const cell* const waiter = waiter_of(block)) {
    worker.system.blocked_senders.begin(
        waiter,
        {block, {{message->actor, message->generation, 0}}, message->operations->is_urgent});
  }
  post(make_system_message<blocked_send>(system_message::blocked_send,
                                         {message->actor, message->generation, 0}, message, block));
  return block;
}

namespace {

// The callback of a sender that is not an actor.
struct blocked_send_end {
  void* callback;
  void (*then)(void* callback, errc failure);
};

void end_callback_send(ask_state* offered, errc failure) noexcept {
  const ask_handle taken(offered);
  auto* end = static_cast<blocked_send_end*>(offered->waiting);
  const auto [callback, then] = *end;
  free_block(end, sizeof(blocked_send_end));
  try {
    then(callback, failure == accepted_code ? errc{} : failure);
  } catch (...) {
    report_callback(offered);
  }
}

}  // namespace

ask_state* block_until_permit(envelope* message, void* callback,
                              void (*then)(void* callback, errc failure)) {
  auto* end = ::new (allocate_block(sizeof(blocked_send_end))) blocked_send_end{callback, then};
  ask_state* block =
      open_future(*home_of(message->actor), reply_operations_of<accepted>, duration::max());
  add_reference(block);
  on_reply(block, end, &end_callback_send);
  post(make_system_message<blocked_send>(system_message::blocked_send,
                                         {message->actor, message->generation, 0}, message, block));
  return block;
}

errc refusal_of_stopped(const actor_handle& to) noexcept {
  return load(to.actor->generation) == to.generation ? errc{} : errc::dead_target;
}

void end_blocked_send(ask_state* offered) noexcept {
  if (worker* const current = worker::current()) {
    end_wait(current->system, offered);
  }
  release_asker(offered);
}

void finish_blocked_send(ask_state* offered) {
  const bool is_in_cycle = offered->failure == errc::mailbox_full;
  end_blocked_send(offered);
  if (is_in_cycle) {
    throw error(errc::mailbox_full,
                "this send would wait for ever, because its receiver waits for room in the "
                "sender's mailbox, directly or through other actors; the message was not sent");
  }
}

}  // namespace casty::detail

casty::waiting_send::~waiting_send() {
  if (blocked_ != nullptr) {
    detail::drop_reference(blocked_);
  }
}

// The worker of the receiver destroys the message.
bool casty::waiting_send::cancel() noexcept {
  using namespace detail;
  ask_state* const sender = std::exchange(blocked_, nullptr);
  if (sender == nullptr || !claim_sender(sender)) {
    return false;
  }
  const auto remove = [](worker& /*worker*/, cell* receiver, worker_call& /*call*/) {
    remove_cancelled_sends(receiver->rare->bound->ordinary.blocked_sends);
    remove_cancelled_sends(receiver->rare->bound->urgent.blocked_sends);
  };
  post(make_system_message<worker_call>(system_message::call, to_, remove));
  send_reply(sender, errc::mailbox_full);
  return true;
}
