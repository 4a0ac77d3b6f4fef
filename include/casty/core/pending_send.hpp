/// @file
/// `pending_send`: sends a message, and waits until the mailbox of its receiver has taken it.
///
/// The runtime defines the functions declared here.
#pragma once

#include <coroutine>
#include <cstdint>
#include <new>
#include <utility>

#include "casty/core/detail/envelope.hpp"
#include "casty/core/detail/own_awaitable.hpp"

namespace casty {

namespace detail {

struct ask_state;

// A flag in the table of a ref: the mailbox of the actor may refuse messages.
inline constexpr std::uint32_t may_be_full = 1U << 16;

// Reserves capacity for one message in the mailbox of `to`. Returns false if the mailbox is full.
// Always succeeds if the actor has stopped; the message then becomes a dead letter.
[[nodiscard]] bool try_acquire_permit(const actor_handle& to, bool is_urgent) noexcept;
// Sets the tag of an envelope for a ref that translates positions, or whose mailbox may be full.
// Also tries to acquire a permit. If there is none, the receiver checks again when the message
// arrives, and makes it a dead letter if the mailbox is still full. With `overflow::throw_error`,
// it frees the envelope and throws.
void prepare_message(const actor_handle& to, envelope* open);
// Undoes `prepare_message`, and frees the envelope, if constructing the message has failed.
void withdraw_message(const actor_handle& to, envelope* open) noexcept;
// Returns a permit that was not used.
void release_permit(const actor_handle& to, bool is_urgent) noexcept;

struct permit_guard {
  permit_guard(const actor_handle* actor, bool urgent) noexcept : to(actor), is_urgent(urgent) {}
  permit_guard(const permit_guard&) = delete;
  permit_guard& operator=(const permit_guard&) = delete;
  ~permit_guard() {
    if (to != nullptr) {
      release_permit(*to, is_urgent);
    }
  }
  const actor_handle* to;
  bool is_urgent;
};

// The kind of actor to which the envelope of a send is addressed.
enum class send_target : std::uint8_t { actor, shard, entity };

// Posts the message, unless its sender must wait.
[[nodiscard]] bool try_send(envelope* message, send_target target) noexcept;
// Functions for a sender that is the currently running actor.
[[nodiscard]] ask_state* block_until_permit(envelope* message, send_target target,
                                            std::coroutine_handle<> waiting);
void end_blocked_send(ask_state* offered) noexcept;
// Like `end_blocked_send`, but throws if the send has failed.
void finish_blocked_send(ask_state* offered);
void finish_guest_send(const guest_wait& wait);
// The result of a send that need not wait: dead_target if the receiver has stopped.
[[nodiscard]] errc refusal_of_stopped(const actor_handle& to) noexcept;
// For senders that are not actors. Calls `then` once: with `errc{}` when the message is in the
// mailbox, otherwise with the error. An exception from `then` is logged. Returns the argument for a
// `waiting_send`.
[[nodiscard]] ask_state* block_until_permit(envelope* message, send_target target, void* callback,
                                            void (*then)(void* callback, errc failure));
// For any coroutine; `promise` is null for a guest. Sets either `blocked` or `slot`.
void await_permit(envelope* message, send_target target, std::coroutine_handle<> waiting,
                  task_promise_base* promise, ask_state*& blocked, guest_slot& slot);
// For the actor behind the ref of a singleton. If its current message is that of a send, the
// message that `tell` sends to the shard continues that send.
void forward_to_shard(const void* payload, const actor_handle& shard, void* argument,
                      void (*tell)(void* argument));

}  // namespace detail

/// Can cancel a send that `pending_send::then_cancellable` has started. Destroying it does not
/// cancel the send.
///
/// @thread  Any, one at a time.
class waiting_send {
 public:
  waiting_send() noexcept = default;
  // For the runtime.
  explicit waiting_send(detail::ask_state* blocked, const detail::actor_handle& to) noexcept
      : blocked_(blocked), to_(to) {}
  waiting_send(waiting_send&& other) noexcept
      : blocked_(std::exchange(other.blocked_, nullptr)), to_(other.to_) {}
  waiting_send& operator=(waiting_send&& other) noexcept {
    std::swap(blocked_, other.blocked_);
    std::swap(to_, other.to_);
    return *this;
  }
  ~waiting_send();

  /// Ends the wait: this thread calls the callback with `mailbox_full`, and the message is not
  /// sent. Returns false if the wait has already ended.
  bool cancel() noexcept;

 private:
  detail::ask_state* blocked_ = nullptr;
  detail::actor_handle to_;
};

/// A message that waits for capacity in a mailbox: the result of `ref.send`. Coroutines await it;
/// other code calls `then`. After the wait, no full mailbox drops the message.
///
/// The message is sent when the wait ends, even if the sender has stopped or restarted meanwhile.
/// If the `pending_send` is destroyed before it was awaited, the message is not sent. If the
/// receiver stops during the wait, the message becomes a dead letter.
///
/// A send to an entity, or to an actor on another node, has the time limit of an ask.
///
/// @throws  `co_await` throws `casty::error` with mailbox_full if the send would wait forever: the
///          receiver is the sender, or waits for room in the sender's mailbox, also through others.
///          A send with a time limit can fail like an ask. After timeout or unavailable, the
///          message may still arrive.
/// @thread  Any. A coroutine resumes where it would after a `future`.
class [[nodiscard]] pending_send {
 public:
  // For the runtime.
  pending_send(const detail::actor_handle& to, detail::envelope* message,
               detail::send_target target = detail::send_target::actor) noexcept
      : to_(to), message_(message), target_(target) {}
  pending_send(pending_send&& other) noexcept
      : to_(other.to_),
        message_(std::exchange(other.message_, nullptr)),
        blocked_(std::exchange(other.blocked_, nullptr)),
        target_(other.target_) {}
  pending_send& operator=(pending_send&&) = delete;
  ~pending_send() {
    if (blocked_ != nullptr) {
      detail::end_blocked_send(blocked_);
    }
    if (message_ != nullptr) {
      if (message_->operations->destroy != nullptr) {
        message_->operations->destroy(detail::payload_address(message_));
      }
      detail::free_block(message_, message_->operations->bytes);
    }
  }

  [[nodiscard]] bool await_ready() noexcept {
    if (!detail::try_send(message_, target_)) {
      return false;
    }
    message_ = nullptr;
    return true;
  }
  void await_suspend(std::coroutine_handle<> waiting) {
    detail::await_permit(std::exchange(message_, nullptr), target_, waiting, nullptr, blocked_,
                         guest_);
  }
  template <class Value>
  void await_suspend(detail::task_handle<Value> waiting) {
    detail::await_permit(std::exchange(message_, nullptr), target_, waiting, &waiting.promise(),
                         blocked_, guest_);
  }
  void await_resume() {
    if (blocked_ != nullptr) {
      detail::finish_blocked_send(std::exchange(blocked_, nullptr));
    } else if (guest_.wait != nullptr) {
      detail::finish_guest_send(*guest_.wait);
    }
  }

  /// Calls `callback(errc)` once: with `errc{}` when the message is sent, with `dead_target` if the
  /// receiver has stopped, or with another failure. A sent message becomes a dead letter if its
  /// receiver stops. If the send need not wait, the calling thread runs the callback immediately,
  /// and its exceptions propagate. Otherwise the thread that ends the wait runs it, and exceptions
  /// are logged.
  template <class Callback>
  void then(Callback callback) && {
    (void)std::move(*this).then_cancellable(std::move(callback));
  }
  /// Like `then`, but returns an object with which you can cancel a wait without a time limit.
  template <class Callback>
  [[nodiscard]] waiting_send then_cancellable(Callback callback) && {
    if (const errc refusal = detail::refusal_of_stopped(to_); await_ready()) {
      callback(errc{refusal});
      return {};
    }
    detail::block_guard guard(detail::allocate_block(sizeof(Callback)), sizeof(Callback));
    ::new (guard.block) Callback(std::move(callback));
    const auto call_once = [](void* block, errc failure) {
      const detail::block_guard memory(block, sizeof(Callback));
      auto* stored = static_cast<Callback*>(block);
      Callback call(std::move(*stored));
      stored->~Callback();
      call(failure);
    };
    return waiting_send(detail::block_until_permit(std::exchange(message_, nullptr), target_,
                                                   std::exchange(guard.block, nullptr), call_once),
                        to_);
  }

 private:
  detail::actor_handle to_;
  detail::envelope* message_;
  detail::ask_state* blocked_ = nullptr;
  detail::guest_slot guest_;
  detail::send_target target_;
};

template <>
inline constexpr bool detail::is_own_awaitable<pending_send> = true;

}  // namespace casty
