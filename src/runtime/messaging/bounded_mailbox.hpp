/// Bounded mailboxes: permits, and senders that wait for them. The actor's worker counts permits.
/// With backpressure, senders take permits on any thread. For the other policies, see also
/// mailbox_transit.hpp.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <vector>

#include "casty/core/mailbox.hpp"
#include "casty/core/pending_send.hpp"
#include "runtime/messaging/mailbox_transit.hpp"
#include "runtime/messaging/send_receipts.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

// A message that waits for room, and the ask that its sender awaits.
struct blocked_send {
  blocked_send(envelope* blocked, send_receipt awaited, send_target receiver) noexcept
      : message(blocked), receipt(std::move(awaited)), target(receiver) {}
  blocked_send(blocked_send&& other) noexcept
      : message(std::exchange(other.message, nullptr)),
        receipt(std::move(other.receipt)),
        target(other.target) {}
  blocked_send& operator=(blocked_send&&) = delete;
  ~blocked_send();

  envelope* message;
  send_receipt receipt;
  send_target target;
};

// A message for a full mailbox, on its way to the worker that counts it as a dead letter.
struct overflowed_message {
  explicit overflowed_message(envelope* lost) noexcept : message(lost) {}
  overflowed_message(const overflowed_message&) = delete;
  overflowed_message& operator=(const overflowed_message&) = delete;
  ~overflowed_message();

  envelope* message;
};
void lost_to_dead_letters(worker& worker, overflowed_message& lost) noexcept;
// Makes a message a dead letter without the worker of the receiver, whose thread may be blocked.
void overflow_to_dead_letters(envelope* message) noexcept;

// Ordinary and urgent messages each have the whole capacity of a mailbox.
struct bounded_class {
  std::uint32_t waiting = 0;  // messages in the mailbox; not used with backpressure
  std::list<blocked_send> blocked_sends;
  std::vector<std::shared_ptr<void>> room_listeners;  // see `listen_for_room`
};

// The bound of a mailbox. Threads: the actor's worker, except for the counter that `record` names,
// and for `transit`.
struct mailbox_bound {
  std::uint32_t capacity = 0;
  casty::overflow overflow = casty::overflow::drop_new;
  std::uint32_t record = 0;     // the number of its permit counter; only with backpressure
  std::uint16_t exempt = 0;     // so many messages at the front of the protocol do not count
  bool counts_current = false;  // a message keeps its permit until it has been handled
  bool has_current = false;
  bounded_class ordinary;
  bounded_class urgent;
  mailbox_transit transit;

  [[nodiscard]] bounded_class& class_of(bool is_urgent) noexcept {
    return is_urgent ? urgent : ordinary;
  }
};

[[nodiscard]] inline bool counts_towards_capacity(const envelope* message,
                                                  std::uint16_t exempt) noexcept {
  return (message->kind == envelope_kind::message || message->kind == envelope_kind::urgent) &&
         (message->flags & envelope::passes_bound) == 0 && message->tag >= exempt;
}

// Gives a new actor its bound, before another thread has a ref to the actor. No handler of the
// program blocks the thread of casty's own actors, so only their worker applies the capacity.
void bind_mailbox(cell* actor, const mailbox& to, std::uint16_t exempt, bool is_own);
// Acquires the permit for a message from another thread, if its sender has not done so, as for a
// reply or a message of another node. False if the mailbox with backpressure is full.
[[nodiscard]] bool acquire_missing_permit(envelope* message) noexcept;
// Called when the actor stops. Later messages are not refused, but become dead letters. Blocked
// sends end with an error.
void unbind_mailbox(worker& worker, cell* actor) noexcept;
void free_bound(cell* actor) noexcept;

// Acquires a permit for a message that arrives at a bounded mailbox. False if the message is
// refused; then it still belongs to the caller. `displaced` is set to the message that is dropped
// for the new one, if there is one.
[[nodiscard]] bool acquire_permit(worker& worker, cell* actor, envelope* message,
                                  envelope*& displaced) noexcept;
// A message has left the mailbox to be handled.
void release_permit_of_message(worker& worker, cell* actor) noexcept;
// The same two steps for an urgent message.
[[nodiscard]] bool acquire_urgent_permit(worker& worker, cell* actor, envelope* message,
                                         envelope*& displaced) noexcept;
void release_urgent_permit(worker& worker, cell* actor) noexcept;
// The actor has finished its current message.
void end_current(worker& worker, cell* actor) noexcept;

// Added to a capacity: a message keeps its permit until it has been handled, for `waiting_at`.
inline constexpr std::uint32_t counts_handled = 1U << 31;
// The greatest capacity that can be combined with `counts_handled`.
inline constexpr std::uint32_t unbounded = counts_handled - 2;
// Like `backpressure`, but a `tell` may exceed the capacity until `set_tell_capacity` limits it.
inline constexpr auto limits_only_sends = static_cast<overflow>(254);
// The number of messages that were sent to an actor and not handled yet. Counted only for mailboxes
// with backpressure; 0 for others.
[[nodiscard]] std::uint32_t waiting_at(const actor_handle& actor) noexcept;

// A sender has released a permit.
void on_permit_released(worker& worker, cell* actor) noexcept;

}  // namespace casty::detail
