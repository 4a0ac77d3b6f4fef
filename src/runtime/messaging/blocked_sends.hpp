/// @file
/// Senders that wait for room in a mailbox: actors, callbacks and routers.
#pragma once

#include <memory>

#include "runtime/messaging/bounded_mailbox.hpp"

namespace casty::detail {

// These four run on the worker of the receiver.

/// @param actor  Null if the receiver has stopped.
void on_blocked_send(worker& worker, cell* actor, blocked_send& made) noexcept;
/// Gives the free room to the blocked senders, in order.
void accept_blocked_sends(worker& worker, cell* actor, bool is_urgent) noexcept;
/// The actor stops.
void refuse_blocked_sends(worker& worker, cell* actor, bool is_urgent) noexcept;
void refuse_send(worker& worker, blocked_send& waiting, dead_letter_reason reason) noexcept;

/// Passes a message without a permit to the worker of its receiver.
void post_send(envelope* message, send_receipt receipt, send_target target) noexcept;
/// True if no permit can promise that the message will not be dropped: the mailbox drops messages,
/// or the actor is a relay.
[[nodiscard]] bool needs_receipt(const actor_handle& to) noexcept;
/// For such a receiver. Releases `listener`, on any thread, when the send has ended.
void send_for_router(envelope* message, std::shared_ptr<void> listener);
/// @throws  `casty::error`, as `co_await` of a `pending_send` does.
void check_outcome_of_send(errc outcome);

/// Releases `listener`, on any thread, when the mailbox has room or its actor has stopped. The
/// listener stands for `router`, which may then wait in a cycle.
void listen_for_room(const actor_handle& receiver, bool is_urgent, const cell* router,
                     std::shared_ptr<void> listener);
/// If `waiter` waits in a cycle of full mailboxes, one send of that cycle fails.
void break_cycle(system_services& system, const cell* waiter) noexcept;

}  // namespace casty::detail
