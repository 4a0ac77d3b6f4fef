/// @file
/// Markers with which a closing shard finds out whether an entity still has messages to handle.
///
/// A marker waits behind the mailbox and the current handler, also a suspended one. It does not
/// wait for the delay of a restart, and ends that delay like an ask if messages precede it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "casty/core/detail/envelope.hpp"
#include "runtime/state/marker_flag.hpp"

namespace casty::detail {

/// Calls `passed` when the actor has handled the earlier messages, and its descendants have then
/// handled theirs. Also if they stop before. It runs once, on any thread, and must not throw.
void post_family_marker(const actor_handle& to, std::function<void(bool has_stash)> passed);
/// Whether an actor has got further messages, while `await_rest` has waited for it.
using rest_report = std::shared_ptr<std::atomic<bool>>;
/// Keeps a copy of `report` until the actor and its descendants have each been idle, or have
/// stopped. If one keeps getting messages, it sets the flag instead, behind the earlier ones.
void await_rest(const actor_handle& actor, rest_report report);
/// Stops the actor when it has handled the earlier messages.
void stop_behind_mailbox(const actor_handle& actor);
/// Stops the actor after its current message, and logs how many messages it loses.
void stop_with_backlog(const actor_handle& actor);

}  // namespace casty::detail
