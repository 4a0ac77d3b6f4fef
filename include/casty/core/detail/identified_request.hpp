/// @file
/// Requests with an id: an event-sourced entity applies each of them once, however often it
/// arrives.
#pragma once

#include <cstdint>
#include <memory>

#include "casty/core/detail/envelope.hpp"

namespace casty::detail {

class ask_queue;
struct ask_state;

/// `sender` and `number` identify a request. The numbers of a sender grow.
struct request_id {
  std::uint64_t sender = 0;
  std::uint64_t number = 0;
  std::uint64_t open_from = 0;  // lower requests of the sender have ended
};

/// A sender begins with the epoch of the shard, shifted by so many bits.
inline constexpr unsigned request_number_shift = 20;

/// Identifies a request of `once_for`, in place of a `request_id`.
struct request_key {
  std::uint64_t high = 0;  // of the hash of the caller's key
  std::uint64_t low = 0;
  std::uint64_t schema = 0;  // the fingerprint of the message at its sender; 0: there is no key
  std::uint64_t fields = 0;  // their hash
};

// A request without its type.
struct request_operations {
  const message_operations* message;
  void (*fail)(const void* request, errc failure);
};

struct identified_request {
  request_id id = {};
  const request_operations* operations = nullptr;  // null: no request
  const ask_state* ask = nullptr;  // also without an id; null: the message is never skipped
  request_key key = {};
  bool is_from_watcher = false;  // only watchers may share a reply
};

/// Sends a request to an actor. It fails with not_event_sourced if the actor does not remember
/// requests.
void post_identified(const identified_request& request, envelope* message);
/// Sends an ask to an entity, which may skip it if its caller gives up. It need not have an id.
///
/// @param queue  Null: the type has no `wait_max`.
void post_ask(const identified_request& request, envelope* message,
              std::shared_ptr<ask_queue> queue);

// For the actor, on its own thread.

/// The actor remembers requests from now on: it uses `current_request` and `end_request`.
void begin_remembering(cell* actor);
void end_remembering(cell* actor) noexcept;
/// The id of the message that the actor handles, if it has one. A stashed message keeps its id.
[[nodiscard]] identified_request current_request(const cell* actor) noexcept;
void end_request(cell* actor) noexcept;
/// While it is set, `stash` throws: a stored message cannot wait in memory.
void refuse_stashing(cell* actor, bool is_refused) noexcept;

}  // namespace casty::detail
