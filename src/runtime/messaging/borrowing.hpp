/// @file
/// Lets a worker run a routing worker itself, so that a message to an entity changes no thread.
///
/// A worker that sends to a routing worker wakes nobody. It **borrows** the routing worker before
/// its next round, and runs it. No handler of the program runs while a worker is borrowed, so a
/// handler that blocks never holds one. On a small node, other threads ask the first worker for
/// such a run. The routing thread stands in if:
///
///  - another thread has sent, and the node is large, or its first worker is in a long round,
///  - a timer is due,
///  - a borrowed run has lasted for a millisecond, or
///  - messages wait while a handler has run for a millisecond.
#pragma once

#include <cstddef>
#include <utility>

#include "runtime/state/routing_lock.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

/// Makes sure that a routing worker runs. Follows a push to its inbox.
///
/// @thread  Any.
void request_routing(worker_inbox& routing) noexcept;
/// Gives a free routing worker to its thread.
///
/// @thread  Any.
void wake_routing_thread(worker_inbox& routing) noexcept;

/// Delivers a message of a borrowed routing worker to an actor of its borrower, without the inbox.
/// False if the actor lives elsewhere, or if earlier messages may still be in that inbox.
[[nodiscard]] bool deliver_to_borrower(worker& routing, envelope* message) noexcept;

/// Holds the routing worker of an actor for a moment, so that a handler can use the state of that
/// actor. This equals a turn of the actor, which has handled all earlier messages of the handler.
class idle_routing_actor {
 public:
  /// Fails unless a handler on an ordinary worker calls it, and the routing worker has no work.
  explicit idle_routing_actor(const actor_handle& actor) noexcept : sender_(current_worker) {
    if (sender_ == nullptr || sender_->use != worker_use::actors || sender_->running == nullptr) {
      return;
    }
    worker_inbox* const home = __atomic_load_n(&actor.actor->owner, __ATOMIC_ACQUIRE);
    if (!is_idle_routing_worker(home) || !routing_lock::try_take(*home, routing_lock::borrowed)) {
      return;
    }
    held_ = home;
    if (load(actor.actor->generation) != actor.generation || (actor.actor->flags & ~bounded) != 0) {
      release();
    }
  }
  idle_routing_actor(const idle_routing_actor&) = delete;
  idle_routing_actor& operator=(const idle_routing_actor&) = delete;
  idle_routing_actor(idle_routing_actor&&) = delete;
  idle_routing_actor& operator=(idle_routing_actor&&) = delete;
  ~idle_routing_actor() {
    if (is_held()) {
      release();
    }
  }

  [[nodiscard]] bool is_held() const noexcept { return held_ != nullptr; }
  /// Whether an actor is idle, and would have the next turn on the worker of the handler.
  [[nodiscard]] bool would_run_next(const cell* receiver) const noexcept {
    return __atomic_load_n(&receiver->owner, __ATOMIC_ACQUIRE) == sender_->inbox &&
           (receiver->flags & (busy | watchful)) == 0 && sender_->runnable().empty();
  }
  /// Posts a message behind all that the held actor has sent to its receiver, and before all that
  /// it will send. Ends the hold. It makes no dead letter, because that may call subscribers and
  /// the callbacks of futures, while the handler of the sender holds its locks.
  void post_in_order(envelope* message) noexcept {
    cell* const receiver = message->actor;
    if (__atomic_load_n(&receiver->owner, __ATOMIC_ACQUIRE) != sender_->inbox ||
        load(receiver->generation) != message->generation || (receiver->flags & watchful) != 0 ||
        !sender_->inbox->empty()) [[unlikely]] {
      post_through_inbox(*sender_, message);
      release();
      return;
    }
    release();  // later messages of the held actor wait in the inbox
    post_message({receiver, message->generation, 0}, message);
  }

 private:
  // `owner` of a cell, which may have a mark, or be null.
  [[nodiscard]] bool is_idle_routing_worker(const worker_inbox* owner) const noexcept {
    return owner != nullptr && reinterpret_cast<std::size_t>(owner) % alignof(worker_inbox) == 0 &&
           owner->is_routing && load(owner->system) == &sender_->system && owner->empty();
  }
  void release() noexcept {
    worker_inbox& routing = *std::exchange(held_, nullptr);
    if (!routing_lock::release(routing)) [[unlikely]] {
      request_routing(routing);
    }
  }
  // Static, so that this object can stay in registers.
  static void post_through_inbox(worker& sender, envelope* message) noexcept;

  worker* sender_;
  worker_inbox* held_ = nullptr;
};

}  // namespace casty::detail
