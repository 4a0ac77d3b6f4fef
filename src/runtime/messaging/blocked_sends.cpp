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
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

namespace {

[[nodiscard]] actor_handle receiver_of(const envelope* message) noexcept {
  return {message->actor, message->generation, 0};
}

[[nodiscard]] bool is_relayed(const envelope* message, send_target target) noexcept {
  return target == send_target::shard || is_relay(receiver_of(message));
}

// Null unless the sender is an actor for which other senders can wait.
[[nodiscard]] const cell* waiter_of(const ask_state* send) noexcept {
  return !send->of_thread && load(send->head.actor->permits) != 0 ? send->head.actor : nullptr;
}

void end_wait(system_services& system, const ask_state* send) noexcept {
  if (const cell* const waiter = waiter_of(send)) {
    system.blocked_senders.end(waiter, send);
  }
}

// Other threads cannot read the count of a mailbox that drops messages.
void publish_fullness(worker& worker, cell* actor, bool is_urgent) noexcept {
  if (mailbox_bound& bound = *actor->rare->bound; bound.record == 0) {
    worker.system.blocked_senders.set_full(actor, is_urgent,
                                           !bound.class_of(is_urgent).blocked_sends.empty());
  }
}

[[nodiscard]] bool take_room(cell* actor, bool is_urgent) noexcept {
  mailbox_bound& bound = *actor->rare->bound;
  return bound.record == 0 ? bound.class_of(is_urgent).waiting < bound.capacity
                           : reserve(handle_of(actor), is_urgent) == permit_state::reserved;
}

void accept_send(worker& worker, blocked_send& waiting) noexcept {
  end_wait(worker.system, waiting.receipt.ask());
  envelope* const message = std::exchange(waiting.message, nullptr);
  message->flags |= envelope::of_send;
  if (is_relayed(message, waiting.target)) {
    auto& receipts = rare_data_of(message->actor).receipts;
    if (receipts == nullptr) {
      receipts = std::make_unique<relay_receipts>();
    }
    receipts->open.insert_or_assign(payload_address(message), std::move(waiting.receipt));
    worker.deliver(message);
  } else if (waiting.receipt.claim()) {
    worker.deliver(message);
    waiting.receipt.reply({});
  } else {
    unreserve(receiver_of(message), message->operations->is_urgent);
    discard(message);
  }
}

// The entry leaves the list before it is destroyed, because a destructor may send.
[[nodiscard]] blocked_send take_first(std::list<blocked_send>& blocked) noexcept {
  blocked_send first = std::move(blocked.front());
  blocked.pop_front();
  return first;
}

// Otherwise senders that time out and try again would fill the list without a limit.
void refuse_expired_sends(worker& worker, std::list<blocked_send>& blocked) noexcept {
  while (!blocked.empty() && blocked.front().receipt.has_expired()) {
    blocked_send first = take_first(blocked);
    refuse_send(worker, first, dead_letter_reason::overflow);
  }
}

void remove_cancelled_sends(worker& worker, cell* receiver, worker_call& /*call*/) {
  if ((receiver->flags & bounded) == 0) {
    return;
  }
  for (const bool is_urgent : {false, true}) {
    std::list<blocked_send>& blocked = receiver->rare->bound->class_of(is_urgent).blocked_sends;
    std::list<blocked_send> cancelled;
    for (auto next = blocked.begin(); next != blocked.end();) {
      if (const auto each = next++; each->receipt.is_cancelled()) {
        cancelled.splice(cancelled.end(), blocked, each);
      }
    }
    publish_fullness(worker, receiver, is_urgent);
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
  const auto found = std::ranges::find_if(
      blocked, [&](const blocked_send& each) { return each.receipt.ask() == failing.send; });
  if (found != blocked.end() &&
      worker.system.blocked_senders.find_send_to_fail(waiter_of(failing.send))) {
    blocked_send refused = std::move(*found);
    blocked.erase(found);
    publish_fullness(worker, receiver, failing.is_urgent);
    refuse_send(worker, refused, dead_letter_reason::overflow);
  }
}

void wait_for_room(worker& worker, cell* actor, blocked_send& made) noexcept {
  const bool is_urgent = made.message->operations->is_urgent;
  const cell* const waiter = waiter_of(made.receipt.ask());
  actor->rare->bound->class_of(is_urgent).blocked_sends.push_back(std::move(made));
  publish_fullness(worker, actor, is_urgent);
  // A router has no send of its own, so its cycle is found from the receiver.
  break_cycle(worker.system, waiter != nullptr ? waiter : actor);
}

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
    then(callback, outcome_of_send(failure));
  } catch (...) {
    report_callback(offered);
  }
}

[[nodiscard]] ask_state* open_callback_send(const envelope* message, bool has_time_limit,
                                            void* callback,
                                            void (*then)(void* callback, errc failure)) {
  worker_inbox* home = home_of(message->actor);
  duration deadline = duration::max();
  if (has_time_limit) {
    use_system_of(*home, [&](system_services& system) {
      home = system.first_inbox;
      deadline = system.now() + ask_timeout;
    });
  }
  auto* end = ::new (allocate_block(sizeof(blocked_send_end))) blocked_send_end{callback, then};
  ask_state* const block = open_future(*home, receipt_operations(), deadline);
  on_reply(block, end, &end_callback_send);
  return block;
}

}  // namespace

void accept_blocked_sends(worker& worker, cell* actor, bool is_urgent) noexcept {
  std::list<blocked_send>& blocked = actor->rare->bound->class_of(is_urgent).blocked_sends;
  for (refuse_expired_sends(worker, blocked); !blocked.empty() && take_room(actor, is_urgent);
       refuse_expired_sends(worker, blocked)) {
    blocked_send first = take_first(blocked);
    accept_send(worker, first);
  }
  publish_fullness(worker, actor, is_urgent);
}

void refuse_blocked_sends(worker& worker, cell* actor, bool is_urgent) noexcept {
  std::list<blocked_send>& blocked = actor->rare->bound->class_of(is_urgent).blocked_sends;
  if (blocked.empty()) {
    return;
  }
  while (!blocked.empty()) {
    blocked_send first = take_first(blocked);
    refuse_send(worker, first, dead_letter_reason::stopped);
  }
  publish_fullness(worker, actor, is_urgent);
}

// The ref of an entity stays valid when its actor stops, so its sender may try again.
void refuse_send(worker& worker, blocked_send& waiting, dead_letter_reason reason) noexcept {
  end_wait(worker.system, waiting.receipt.ask());
  envelope* const message = std::exchange(waiting.message, nullptr);
  if (!waiting.receipt.claim()) {
    discard(message);
    return;
  }
  ++worker.arrived;
  worker.to_dead_letters(message, reason);
  const errc of_stop = waiting.target == send_target::actor ? errc::dead_target : errc::unavailable;
  waiting.receipt.reply(reason == dead_letter_reason::overflow ? errc::mailbox_full : of_stop);
}

void on_blocked_send(worker& worker, cell* actor, blocked_send& made) noexcept {
  const bool is_urgent = made.message->operations->is_urgent;
  if (actor == nullptr) {
    refuse_send(worker, made, dead_letter_reason::no_such_actor);
  } else if ((actor->flags & ending) != 0) {
    refuse_send(worker, made, dead_letter_reason::stopped);
  } else if ((actor->flags & bounded) == 0) {
    accept_send(worker, made);
  } else {
    const std::list<blocked_send>& blocked = actor->rare->bound->class_of(is_urgent).blocked_sends;
    if (!blocked.empty()) {
      accept_blocked_sends(worker, actor, is_urgent);
    }
    if (blocked.empty() && take_room(actor, is_urgent)) {
      accept_send(worker, made);
    } else {
      wait_for_room(worker, actor, made);
    }
  }
}

void post_send(envelope* message, send_receipt receipt, send_target target) noexcept {
  attach_trace(message);
  post(make_system_message<blocked_send>(system_message::blocked_send, receiver_of(message),
                                         message, std::move(receipt), target));
}

bool needs_receipt(const actor_handle& to) noexcept {
  if (load(to.actor->permits) != drops_in_transit) {
    return is_relay(to);
  }
  return load(to.actor->generation) == to.generation;
}

// A message that must wait for a commit cannot wait for a receipt, too. No mailbox drops it.
bool try_send(envelope* message, send_target target) noexcept {
  const actor_handle to = receiver_of(message);
  if (!send_watch::is_active() && (target == send_target::shard || needs_receipt(to))) {
    const bool is_own_mailbox = current_worker != nullptr && current_worker->running == to.actor &&
                                !is_relayed(message, target);
    if (!is_own_mailbox || !take_room(to.actor, message->operations->is_urgent)) {
      return false;
    }
  } else if (reserve(to, message->operations->is_urgent) == permit_state::full) {
    return false;
  }
  message->flags = envelope::of_send;
  post(message);
  return true;
}

void listen_for_room(const actor_handle& receiver, bool is_urgent, const cell* router,
                     std::shared_ptr<void> listener) {
  post(make_system_message<room_request>(system_message::call, receiver,
                                         worker_call{&add_room_listener}, is_urgent, router,
                                         std::move(listener)));
}

void send_for_router(envelope* message, std::shared_ptr<void> listener) {
  const auto release = [](void* kept, errc /*failure*/) {
    delete static_cast<std::shared_ptr<void>*>(kept);
  };
  ask_state* const ask =
      open_callback_send(message, false, new std::shared_ptr<void>(std::move(listener)), release);
  post_send(message, {ask, false}, send_target::actor);
}

void break_cycle(system_services& system, const cell* waiter) noexcept {
  if (const auto stuck = system.blocked_senders.find_send_to_fail(waiter)) {
    post(make_system_message<failing_send>(system_message::call, stuck->receivers.front(),
                                           worker_call{&fail_send_of_cycle}, stuck->send,
                                           stuck->is_urgent));
  }
}

blocked_send::~blocked_send() {
  if (message == nullptr) {
    return;
  }
  if (receipt.claim()) {
    to_dead_letters(nullptr, message, dead_letter_reason::system_terminated);
    receipt.reply(errc::system_terminated);
  } else {
    discard(message);
  }
}

ask_state* block_until_permit(envelope* message, send_target target,
                              std::coroutine_handle<> waiting) {
  worker& worker = *worker::current();
  if (message->actor == worker.running) {
    discard(message);
    throw error(errc::mailbox_full, "an actor cannot wait for capacity in its own mailbox");
  }
  const bool has_time_limit = is_relayed(message, target);
  ask_state* block = open_ask(worker.running, receipt_operations());
  if (!has_time_limit) {
    cancel_timeout(block);
  }
  (void)await_reply(block, waiting);
  if (const cell* const waiter = waiter_of(block); waiter != nullptr && !has_time_limit) {
    worker.system.blocked_senders.begin(
        waiter, {block, {receiver_of(message)}, message->operations->is_urgent});
  }
  post_send(message, {block, has_time_limit}, target);
  return block;
}

// Nothing can call a message back from a relay, so such a send cannot be cancelled.
ask_state* block_until_permit(envelope* message, send_target target, void* callback,
                              void (*then)(void* callback, errc failure)) {
  const bool has_time_limit = is_relayed(message, target);
  ask_state* const block = open_callback_send(message, has_time_limit, callback, then);
  if (!has_time_limit) {
    add_reference(block);
  }
  post_send(message, {block, has_time_limit}, target);
  return has_time_limit ? nullptr : block;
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

// Like a `tell`, a send to an actor that has stopped only becomes a dead letter.
void check_outcome_of_send(errc outcome) {
  if (outcome == errc::mailbox_full) {
    throw error(
        outcome,
        "the message was not sent, because a queue on its way is full, or because its "
        "receiver waits for room in the sender's mailbox, directly or through other actors");
  }
  if (outcome == errc::timeout) {
    throw error(outcome,
                "the mailbox of the receiver has not confirmed this send in time; the message may "
                "still arrive");
  }
  if (outcome != errc{} && outcome != errc::dead_target && outcome != errc::system_terminated) {
    throw error(outcome, "the mailbox of the receiver has not confirmed this send");
  }
}

void finish_blocked_send(ask_state* offered) {
  const errc outcome =
      offered->phase == ask_phase::ready ? outcome_of_send(offered->failure) : errc::timeout;
  end_blocked_send(offered);
  check_outcome_of_send(outcome);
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
  send_receipt receipt(std::exchange(blocked_, nullptr), false);
  if (!receipt.claim()) {
    return false;
  }
  post(make_system_message<worker_call>(system_message::call, to_, &remove_cancelled_sends));
  receipt.reply(errc::mailbox_full);
  return true;
}
