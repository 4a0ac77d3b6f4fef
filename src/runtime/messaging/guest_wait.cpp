// The waits of guests: coroutines of other libraries that await an awaitable of casty.
#include <memory>
#include <utility>

#include "casty/core/pending_send.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/blocked_sends.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/foreign_waits.hpp"

namespace casty::detail {

// Takes a notification to the actor of the guest, or to the timekeeper. Unless an actor accepts the
// message, its destructor resumes the guest.
struct guest_wait::arrival : worker_call {
  explicit arrival(std::shared_ptr<guest_wait> notified) noexcept
      : worker_call{&accept}, wait(std::move(notified)) {}
  arrival(const arrival&) = delete;
  arrival& operator=(const arrival&) = delete;
  ~arrival() {
    if (wait != nullptr) {
      wait->resume_outside();
    }
  }

  static void accept(worker& worker, cell* actor, worker_call& call) noexcept {
    if (actor != nullptr) {
      const auto accepted_wait = std::move(static_cast<arrival&>(call).wait);
      rare_data_of(actor).resume.push(accepted_wait->enlist());
      actor->flags |= resumable;
      worker.schedule(actor);
    }
  }

  std::shared_ptr<guest_wait> wait;
};

std::shared_ptr<guest_wait> guest_wait::begin(std::coroutine_handle<> guest, guest_slot& slot) {
  if (slot.wait != nullptr) {  // the awaiter is used again
    release_guest(std::exchange(slot.wait, nullptr));
  }
  auto wait = std::make_shared<guest_wait>();
  wait->guest_ = guest;
  if (cell* const actor = actor_in_turn()) {
    wait->actor_ = handle_of(actor);
    const std::shared_ptr<foreign_wait>& current = foreign_waits_of(actor).current;
    if (current != nullptr && !current->has_returned()) {
      wait->parent_ = current;
      ++current->guests;
    }
  }
  wait->slot_reference_ = wait;
  slot.wait = wait.get();
  return wait;
}

std::coroutine_handle<> guest_wait::enlist() {
  foreign_waits& list = foreign_waits_of(actor_.actor);
  position_ = list.guests.insert(list.guests.end(), weak_from_this().lock());
  list_ = &list;
  wakeup_ = wakeup_of(weak_from_this().lock(), &wakeup_).handle;
  return wakeup_;
}

void guest_wait::notify(errc failure) noexcept {
  outcome_ = failure;
  if (actor_.actor == nullptr) {
    resume_outside();
  } else {
    post(make_system_message<arrival>(system_message::call, actor_, weak_from_this().lock()));
  }
}

void guest_wait::complete() noexcept {
  foreign_waits* const list = list_;
  if (list == nullptr) {
    return;
  }
  close();
  std::shared_ptr<foreign_wait> outer = std::exchange(list->current, parent_);
  resume();
  list->current = std::move(outer);
  if (!list->tasks.empty()) {
    list->tasks.front()->show();
  }
}

void guest_wait::leave_actor() noexcept {
  const std::shared_ptr<guest_wait> self = *position_;
  close();
  if (outcome_) {
    resume_outside();
  }
}

void guest_wait::close() noexcept {
  if (list_ != nullptr) {
    const std::shared_ptr<guest_wait> self = *position_;
    std::exchange(list_, nullptr)->guests.erase(position_);
    destroy_wakeup(wakeup_);
  }
}

bool guest_wait::claim() noexcept {
  const bool is_first = !is_claimed_.exchange(true);
  if (is_first && parent_ != nullptr) {
    --parent_->guests;
  }
  return is_first;
}

// A guest that has outlived its task stays suspended, because it may refer to the task's memory.
void guest_wait::resume() noexcept {
  if (claim() && (parent_ == nullptr || !parent_->is_cancelled())) {
    guest_.resume();
  }
}

void guest_wait::resume_outside() noexcept {
  if (worker_inbox* const inbox = std::exchange(timekeeper, nullptr)) {
    send_to(*inbox, make_system_message<arrival>(system_message::call, actor_handle{},
                                                 weak_from_this().lock()));
  } else {
    const no_turn outside;
    resume();
  }
}

void release_guest(guest_wait* wait) noexcept {
  const std::shared_ptr<guest_wait> self = std::move(wait->slot_reference_);
  if (wait->claim() && wait->future != nullptr) {
    withdraw_guest(wait->future);
  }
  const cell* const running = actor_in_turn();
  if (running != nullptr && handle_of(running) == wait->actor_ && !wait->awaits_task) {
    forget_awaited(wait->future);
    wait->close();
  }
}

bool await_reply(ask_state* block, std::coroutine_handle<> guest, guest_slot& slot) {
  const cell* const running = actor_in_turn();
  if (running != block->head.actor) {
    throw error(errc::bad_argument,
                "an ask or sleep of a context is awaited outside of its actor; use system.ask");
  }
  if (block->receiver == running && block->asked_generation == load(running->generation)) {
    return false;
  }
  return await_reply(block, guest_wait::begin(guest, slot)->enlist());
}

bool await_task(task_promise_base& awaited, std::coroutine_handle<> guest, guest_slot& slot) {
  if (actor_in_turn() == nullptr || awaited.is_outside_of_actor) {
    return false;
  }
  const std::shared_ptr<guest_wait> wait = guest_wait::begin(guest, slot);
  wait->awaits_task = true;
  awaited.continuation = wait->enlist();
  awaited.awaiting = nullptr;
  return true;
}

void throw_task_outside_of_actor() {
  throw error(errc::bad_argument,
              "an unfinished casty::task can only be awaited in the actor that has started it; "
              "await the future of system.ask instead");
}

void await_permit(envelope* message, send_target target, std::coroutine_handle<> waiting,
                  task_promise_base* promise, ask_state*& blocked, guest_slot& slot) {
  const cell* const running = actor_in_turn();
  const bool is_task_of_actor =
      running != nullptr && promise != nullptr && !promise->is_outside_of_actor;
  // The second case throws. A guest may run in the turn of a shard actor, but does not suspend it.
  if (is_task_of_actor || (message->actor == running && target == send_target::actor)) {
    blocked = block_until_permit(message, target, waiting);
    return;
  }
  if (promise != nullptr) {
    promise->is_outside_of_actor = true;
  }
  using reference = std::shared_ptr<guest_wait>;
  const auto notify = [](void* argument, errc failure) {
    const std::unique_ptr<reference> wait(static_cast<reference*>(argument));
    (*wait)->notify(failure);
  };
  if (ask_state* const cancellable = block_until_permit(
          message, target, new reference(guest_wait::begin(waiting, slot)), notify)) {
    drop_reference(cancellable);
  }
}

void finish_guest_send(const guest_wait& wait) {
  check_outcome_of_send(wait.outcome().value_or(errc::system_terminated));
}

errc incomplete_error(const ask_state* block, const guest_wait* guest) noexcept {
  if (guest != nullptr) {
    return guest->outcome().value_or(errc::timeout);
  }
  const actor_handle receiver = block->of_thread
                                    ? actor_handle{block->head.actor, block->head.generation}
                                    : actor_handle{block->receiver, block->asked_generation};
  const cell* const running = actor_in_turn();
  return running != nullptr && handle_of(running) == receiver ? errc::would_block : errc::timeout;
}

}  // namespace casty::detail
