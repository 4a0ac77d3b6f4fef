/// @file
/// Senders that wait for room in a mailbox with backpressure: actors, callbacks and routers.
#pragma once

#include <memory>

#include "runtime/messaging/bounded_mailbox.hpp"

namespace casty::detail {

// These three run on the worker of the receiver.

/// @param actor  Null if the receiver has stopped.
void on_blocked_send(worker& worker, cell* actor, blocked_send& made) noexcept;
/// The send has a permit.
void accept_send(worker& worker, blocked_send& waiting) noexcept;
void refuse_send(worker& worker, blocked_send& waiting, dead_letter_reason reason) noexcept;

/// Releases `listener`, on any thread, when the mailbox has room or its actor has stopped. The
/// listener stands for `router`, which may then wait in a cycle.
void listen_for_room(const actor_handle& receiver, bool is_urgent, const cell* router,
                     std::shared_ptr<void> listener);
/// If `waiter` waits in a cycle of full mailboxes, one send of that cycle fails.
void break_cycle(system_services& system, const cell* waiter) noexcept;

}  // namespace casty::detail
