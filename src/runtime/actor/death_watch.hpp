/// @file
/// Death watch: notifies actors when other actors stop. A record waits at the watched actor, and
/// returns to the watcher when that actor stops.
#pragma once

#include "runtime/state/worker.hpp"

namespace casty::detail {

// One envelope holds the record for the whole watch, so the end of an actor needs no memory:
//
//  1. The record is sent to the watched actor, and joins its list `watchers`. If the actor has
//     stopped, the record returns at once.
//  2. The record leaves the list when the actor stops, and returns to the watcher. Or it leaves the
//     list when the system message `unwatch` arrives, and is destroyed. Both happen on the worker
//     of the watched actor.
//  3. `unwatch` takes the same path as the record, so it arrives after the record. It has an effect
//     only if the watched incarnation is still alive; then the record is in the list.
//
// The event bus watches its subscribers in the same way. The event bus is not an actor, so its
// record does not return, but ends the subscriptions. The record of `when_stopped` has no watcher
// either, and completes a future.
struct watch_record {
  watch_record(const actor_handle& watcher_handle, const actor_handle& actor, envelope* message,
               any_ref* ref) noexcept
      : watcher(watcher_handle), watched(actor), end(message), ended(ref) {}
  watch_record(worker_inbox& system, const actor_handle& subscriber) noexcept
      : watched(subscriber), event_stream(&system) {}
  watch_record(const watch_record&) = delete;
  watch_record& operator=(const watch_record&) = delete;
  ~watch_record();

  actor_handle watcher;
  actor_handle watched;
  envelope* end = nullptr;               // the message for the watcher
  any_ref* ended = nullptr;              // in that message: the watched actor; may be null
  envelope** link = nullptr;             // in the list `watchers`: the pointer to this record
  worker_inbox* event_stream = nullptr;  // instead of a watcher: an inbox of the event bus's system
};

// The payload of the system message `unwatch`.
struct watch_undone {
  envelope* record;
};
// Runs on the worker of the watched actor, which is alive.
void end_watch_early(const watch_undone& undone) noexcept;
// Runs on the worker of the watched actor. If the actor has stopped, the record returns at once.
void begin_watch(envelope* message) noexcept;
// Runs on the worker of the watcher.
void end_watch(worker& worker, envelope* message) noexcept;
// Ends the watch, because its message is about to be handled. False if the watch has ended before.
[[nodiscard]] bool take_watched(cell* actor, const actor_key& ended, const envelope* end) noexcept;
// Called when a watcher stops: removes its records from the actors that it watches.
void unwatch_all(rare_data& watcher) noexcept;
// In the mailbox of the watcher, the message contains the address of the watched actor. This
// function replaces it by the address of the watcher, before the message is handled or dropped.
inline void address_to(cell* watcher, envelope* end) noexcept {
  if (end->kind == envelope_kind::watched_end) {
    end->actor = watcher;
    end->generation = load(watcher->generation);
  }
}
// Called at a restart: the new incarnation does not watch the children of the old one.
void unwatch_children(cell* watcher) noexcept;
// Ends the watches that are a part of `ending`. For an actor with states.
void end_watches(cell* watcher, const ending_work& ending) noexcept;
// Opens a future that completes with a `terminated` when the actor has stopped.
[[nodiscard]] ask_state* watch_with_future(system_services& system, const actor_handle& watched);
// Stops the proxy of a remote actor, and gives its watchers the failure.
void stop_with_failure(const actor_handle& actor, const std::exception_ptr& failure) noexcept;
// Notifies all watchers of an actor that has stopped.
void tell_watchers(rare_data& rare, const any_ref& ended) noexcept;

}  // namespace casty::detail
