/// @file
/// The messages that the runtime sends to its own workers and actors, and how they are created and
/// freed.
#pragma once

#include <cstdint>
#include <exception>
#include <new>
#include <utility>

#include "casty/core/duration.hpp"
#include "runtime/memory/thread_cache.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

struct worker;

// The messages that the runtime sends to itself. The value is the tag of an envelope of kind
// `control`.
enum class system_message : std::uint16_t {
  adopt,                 // a worker adopts an actor that another thread has spawned
  stop,                  // stops an actor
  child_failed,          // a child on another worker has escalated its failure
  group_failed,          // a child on another worker has failed, and decides about its siblings
  apply_to_siblings,     // such a decision, for a sibling on another worker
  child_ended,           // a child with a dedicated thread has stopped
  migrated_child_ended,  // a migrated child has stopped
  migrate,               // migrated actors arrive: see migration.cpp
  watch,                 // begins a watch: see death_watch.hpp
  watched_end,           // a watched actor has stopped
  unwatch,               // ends a watch
  wake,                  // a future is complete for which a handler waits
  set_future_timeout,    // starts the timeout of a future
  change_timeout,        // changes the timeout of an ask whose actor has migrated
  forward_timeout,       // an ask whose actor has migrated has timed out
  refused,               // a late reply from a thread that runs no actors
  pipe,                  // a piped ask or future has ended; becomes a message of the actor
  blocked_send,          // a message waits for a permit: see bounded_mailbox.cpp
  permit_released,       // a sender has released a permit
  overflow,              // a thread that runs no actors has sent a message to a full mailbox
  call,                  // calls a function of a higher layer, see `worker_call`
  timer,                 // a timer of an actor has expired: see timers.cpp
  stop_when_idle,        // stops an actor behind the messages in its mailbox
  identified_request,    // a message with an id: see identified_request.hpp
  reminder,              // a message of a behavior to itself: see reminder.hpp
  stashed_result,        // a stashed message of a timer, pipe or watch: see stashed_results.hpp
  transit,               // messages for a mailbox that drops some: see mailbox_transit.hpp
  set_timer,             // starts a timer of the system
  cancel_timer,
  terminate,  // stops all actors of the worker
};

[[nodiscard]] constexpr std::uint16_t tag_of(system_message kind) noexcept {
  return static_cast<std::uint16_t>(kind);
}

// Makes an envelope of kind `control`, with a payload that is constructed in place.
template <class Payload, class... From>
[[nodiscard]] envelope* make_system_message(system_message kind, const actor_handle& to,
                                            From&&... from) {
  envelope* message = seal_with<Payload>(to, static_cast<std::uint16_t>(kind), [&](void* storage) {
    ::new (storage) Payload{std::forward<From>(from)...};
  });
  message->kind = envelope_kind::system;
  return message;
}

struct nothing {};

// Base class of the payloads of kind `call`. `actor` is the receiver, which is alive, or null if
// the message is for the worker itself.
struct worker_call {
  void (*run)(worker& worker, cell* actor, worker_call& self);
};

// From a child on another worker. The parent is alive, because it stops after its children.
struct child_failure {
  std::exception_ptr failure;
  actor_handle child;
};
struct sibling_action {
  bool stops;  // false: it restarts
  std::exception_ptr failure;
  duration delay;
};
struct group_failure {
  const cell* child;
  sibling_action action;
};
struct dedicated_child_end {
  actor_handle child;
};
struct migrated_child_end {
  cell* child;  // nothing else uses it any more
};
// One of the messages is sent: `busy` if the actor keeps running.
struct idle_stop_request {
  idle_stop_request(envelope* refusal, envelope* success) noexcept : busy(refusal), idle(success) {}
  idle_stop_request(const idle_stop_request&) = delete;
  idle_stop_request& operator=(const idle_stop_request&) = delete;
  ~idle_stop_request();

  envelope* busy;
  envelope* idle;
};
struct migrated_actors {
  cell* first;  // linked by `run_next`
  bool were_requested;
};

inline void free_envelope(envelope* message) noexcept {
  free_block(message, message->operations->bytes);
}
[[gnu::always_inline]] inline void free_envelope_to(free_chain<idle_block>& chain,
                                                    envelope* message) noexcept {
  if (chain.count >= things_kept_max - 1) [[unlikely]] {
    free_envelope(message);
    return;
  }
  auto* idle = reinterpret_cast<idle_block*>(message);
  idle->next = chain.first;
  chain.first = idle;
  ++chain.count;
}
// `free_envelope` for the path that runs once a message, by the thread that owns `chains`. Calls
// `free_block` if the chain is full, or if the thread or the size has no pool.
[[gnu::always_inline]] inline void free_envelope_locally(free_chain<idle_block>* chains,
                                                         envelope* message) noexcept {
  // Most messages take one unit, and most asks two. The processor predicts these branches, so the
  // accesses to the list need not wait for the two loads of `offset`: see `bench_ping_pong`.
  const std::uint32_t offset = message->operations->chain;
  if (offset == chain_of(block_unit)) [[likely]] {
    free_envelope_to(chains[0], message);
  } else if (offset == chain_of(2 * block_unit)) {
    free_envelope_to(chains[1], message);
  } else {
    free_envelope_to(chains[offset / sizeof(*chains)], message);
  }
}
// The same for any thread.
inline void free_envelope_quickly(envelope* message) noexcept {
  free_envelope_locally(own_blocks, message);
}
inline void destroy_message_of(envelope* message) noexcept {
  if (message->operations->destroy != nullptr) {
    message->operations->destroy(payload_address(message));
  }
}
// Destroys the message and frees its envelope.
inline void discard(envelope* message) noexcept {
  destroy_message_of(message);
  free_envelope(message);
}
inline idle_stop_request::~idle_stop_request() {
  for (envelope* const unused : {busy, idle}) {
    if (unused != nullptr) {
      discard(unused);
    }
  }
}

}  // namespace casty::detail
