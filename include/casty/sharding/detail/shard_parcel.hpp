/// @file
/// Messages on their way to an entity: the form in which they travel between shard actors, and the
/// form in which they wait.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "casty/core/detail/envelope.hpp"
#include "casty/core/detail/identified_request.hpp"
#include "casty/core/protocol.hpp"
#include "casty/core/ref.hpp"
#include "casty/core/reply_to.hpp"
#include "casty/persistence/detail/stored_message.hpp"
#include "casty/runtime/events.hpp"

namespace casty::detail {

/// The kind of a sender. A closing shard uses it to choose the messages that it still delivers.
/// Only asks have a known sender.
enum class sender_kind : std::uint8_t {
  unknown,
  not_an_entity,
  closing_entity,  // it waits for the reply, and its shard cannot move before that
  entity,          // of a shard that is open
  watcher,         // of `behaviors::watching`
};

struct system_services;

/// @thread  The asker's.
[[nodiscard]] sender_kind kind_of_asker(const cell* asker) noexcept;
[[nodiscard]] inline sender_kind kind_of_asker(const system_services* /*asker*/) noexcept {
  return sender_kind::not_an_entity;
}

/// Identifies the actor whose turn runs on this thread. All other code counts as the sender 0,
/// because it may continue on any thread.
[[nodiscard]] std::uint64_t local_sender() noexcept;

/// The route of a message to a shard. The shard actor on the sender's node fills it in.
struct shard_header {
  std::uint64_t epoch = 0;    // of the owner that should handle it; 0: not addressed yet
  std::uint64_t origin = 0;   // the member whose actor has sent it; before that, its `local_sender`
  std::uint64_t request = 0;  // the number of a request that is applied once; 0: another message
  std::uint32_t older = 0;    // the lowest number that its sender still waits for is so much lower
  bool is_forwarded = false;  // by a former owner
  sender_kind sender = sender_kind::unknown;
};
// With `{}` in its place, g++ clears a whole `routed` before it is built, which takes some 10 ns.
[[nodiscard]] inline shard_header unaddressed(sender_kind sender,
                                              std::uint64_t origin = 0) noexcept {
  return {.origin = origin, .sender = sender};
}

/// The flags of an envelope that a shard addresses to an entity.
[[nodiscard]] constexpr std::uint8_t flags_for(sender_kind sender) noexcept {
  return envelope::from_shard | (sender == sender_kind::unknown ? 0 : envelope::of_ask);
}

/// A request of `once_for` has its `request_key` behind the id in `routed::entity`, and no number.
/// A further field would change the schema of all messages, and make each one longer.
void append_key(std::string& entity, const request_key& key);
/// Removes the key from the text.
[[nodiscard]] request_key take_key(std::string& entity) noexcept;

/// A message to an entity. It is never urgent itself: the owner of a shard drops forwarded messages
/// that a direct one has overtaken.
template <class Message>
struct routed {
  shard_header header;
  std::string entity;
  Message message;
};
/// Takes any `routed`, and reads only its header.
[[nodiscard]] bool is_routed_tell(const void* message) noexcept;
template <class Message>
inline constexpr bool (*tell_check_of<routed<Message>>)(const void*) noexcept =
    is_own_message<Message> ? nullptr : &is_routed_tell;

/// Follows the last message that a node sends on an old path, and is forwarded like the messages
/// before it. So all these messages have arrived when the reply to the flush arrives.
struct shard_flush {
  shard_header header = {};
  std::uint64_t number = 0;
  std::string sender = {};  // the address of its node, for the reply
};
struct shard_flushed {
  std::uint64_t number = 0;
};
/// An `entity_task` between two nodes. Nodes exchange it, so new fields come last.
struct shard_call {
  shard_header header;
  std::string entity;
  std::string content;  // empty, except from release 0.7: see sharding/previous/call_content.hpp
  casty::reply_to<call_result> reply_to;
  stored_message task = {};  // one of its structs, with its schema
};

/// The first messages of the protocol of each shard actor.
struct shard_control : protocol<shard_flush, shard_flushed, shard_call> {};

/// A message that waits in a shard actor, or takes a longer way through it.
class shard_parcel {
 public:
  explicit shard_parcel(shard_header route) noexcept : header(route) {}
  shard_parcel(const shard_parcel&) = delete;
  shard_parcel& operator=(const shard_parcel&) = delete;
  virtual ~shard_parcel() {
    if (counted_in != nullptr) {
      *counted_in -= counted_bytes;
    }
  }

  [[nodiscard]] static void* operator new(std::size_t bytes) {
    return allocate_block(static_cast<std::uint32_t>(bytes));
  }
  static void operator delete(void* block, std::size_t bytes) noexcept {
    free_block(block, static_cast<std::uint32_t>(bytes));
  }

  [[nodiscard]] virtual const std::string& entity() const noexcept = 0;
  virtual void deliver(const actor_handle& entity) = 0;
  /// The ask whose caller has sent this message. Null for a tell, also with a `reply_to`.
  [[nodiscard]] virtual const ask_state* ask() const noexcept { return nullptr; }
  /// Like `deliver`, for a parcel with an `ask`. See `post_ask`.
  virtual void deliver_ask(const actor_handle& entity,
                           const std::shared_ptr<ask_queue>& /*queue*/) {
    deliver(entity);
  }
  /// An estimate of its memory.
  [[nodiscard]] virtual std::size_t bytes() const noexcept { return 0; }
  /// Sends it to the shard actor of another node.
  virtual void send(const actor_handle& peer) = 0;
  /// Makes it a dead letter.
  virtual void drop(const actor_handle& shard, dead_letter_reason reason) = 0;

  shard_header header;
  std::uint64_t flush = 0;  // the number of a `shard_flush`; 0: a message
  request_key key = {};
  bool is_repeated = false;  // by its sender, so it need not wait in a long queue
  bool is_quiet = false;     // it does not count as a use of the entity
  bool is_urgent = false;
  // It has started its entity, and so never comes back as late mail. Otherwise an entity that stops
  // during its start would start without end.
  bool is_first = false;
  // From its first wait on, it counts toward a limit of its type.
  std::atomic<std::size_t>* counted_in = nullptr;
  std::size_t counted_bytes = 0;
};
using parcel_ptr = std::unique_ptr<shard_parcel>;

}  // namespace casty::detail
