/// @file
/// Envelopes: a message in transit is stored in a pooled block behind a header.
///
/// This header declares all runtime functions that the templates of core call. The runtime defines
/// them.
#pragma once

#include <cstdint>
#include <new>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/block.hpp"
#include "casty/core/detail/message_views.hpp"
#include "casty/core/detail/urgent.hpp"
#include "casty/core/error.hpp"
#include "casty/meta/type_name.hpp"

namespace casty::detail {

struct cell;
struct worker_inbox;

// The first members of a cell, which any thread may read. Senders need them.
struct cell_head {
  worker_inbox* owner;
  std::uint32_t generation;
  std::uint32_t permits;  // number of the permit counter (see bounded_mailbox.cpp), or 0
};
// In place of that number: the mailbox drops messages. See mailbox_transit.hpp.
inline constexpr std::uint32_t drops_in_transit = UINT32_MAX;

// Identifies one incarnation of an actor. `table` translates message positions in the protocol of a
// narrowed ref to positions in the protocol of the actor.
struct actor_handle {
  cell* actor = nullptr;
  std::uint32_t generation = 0;
  std::uint32_t table = 0;  // 0: no translation needed. May include the flag `may_be_full`

  friend bool operator==(const actor_handle& left, const actor_handle& right) noexcept {
    return left.actor == right.actor && left.generation == right.generation;
  }
};

enum class envelope_kind : std::uint8_t {
  message,      // a message of the actor's protocol; `tag` is its position there
  counted,      // a message in a bounded mailbox
  watched_end,  // a `terminated` message, which is dropped if its watcher has unwatched
  reply,        // the head of an ask, with the reply or the failure
  system,       // a system message
  front,        // stands in a mailbox for the messages that go first: see mailbox_front.hpp
  urgent = 8,   // like `message`, for an urgent type; a bit of its own, so that a mask finds it
};

struct message_operations {
  void (*destroy)(void*) noexcept;  // null if trivially destructible
  std::uint32_t offset;             // of the message in its block
  std::uint32_t bytes;              // size of the block
  std::uint32_t chain;              // offset of the free list for the block
  std::string_view name;
  bool is_own = false;  // the type is in the namespace casty
  bool is_urgent = false;
  bool (*is_tell)(const void*) noexcept = nullptr;  // see `tell_check_of`
};

struct envelope {
  envelope* next;
  cell* actor;
  std::uint32_t generation;
  std::uint16_t tag;
  envelope_kind kind;
  std::uint8_t flags;
  const message_operations* operations;

  static constexpr std::uint8_t from_outside = 1;  // sent by a thread that does not run actors
  static constexpr std::uint8_t has_permit = 2;    // the sender has acquired a permit for it
  static constexpr std::uint8_t passes_bound = 4;  // accepted by a full mailbox, not counted
  static constexpr std::uint8_t found_full = 8;    // the sender has found the mailbox full
  static constexpr std::uint8_t of_ask = 16;       // a caller waits for this message to an entity
  static constexpr std::uint8_t from_shard = 64;   // goes back there if its entity has stopped
  // Only the message of a `send` has both flags. No full mailbox drops it.
  static constexpr std::uint8_t of_send = has_permit | found_full;
  static constexpr std::uint8_t mailbox_flags = of_send | passes_bound;

  [[nodiscard]] bool is_of_send() const noexcept { return (flags & of_send) == of_send; }
};

template <class Message>
inline constexpr std::uint32_t message_offset =
    (sizeof(envelope) + alignof(Message) - 1) / alignof(Message) * alignof(Message);

template <class Message>
inline constexpr std::uint32_t message_bytes =
    (message_offset<Message> + static_cast<std::uint32_t>(sizeof(Message)) + block_unit - 1) /
    block_unit * block_unit;

template <class Message>
void destroy_message(void* storage) noexcept {
  static_cast<Message*>(storage)->~Message();
}

// Null if the destructor is trivial. Each message and each reply has it, so it refuses views.
template <class Message>
inline constexpr void (*destructor_of)(void*) noexcept = std::is_trivially_destructible_v<Message>
                                                             ? nullptr
                                                             : &destroy_message<Message>;
template <has_view Message>
inline constexpr void (*destructor_of<Message>)(void*) noexcept =
    sizeof(message_contains_a_view<Message>) == 0 ? nullptr : &destroy_message<Message>;

template <class Message>
inline constexpr bool is_own_message = meta::detail::pretty<Message>().starts_with("casty::");

// Null unless the type is casty's own, and carries a message of the program. The function tells
// whether that message is a tell, whose loss a termination counts.
template <class Message>
inline constexpr bool (*tell_check_of)(const void*) noexcept = nullptr;

template <class Message>
inline constexpr message_operations operations_of{
    destructor_of<Message>,   message_offset<Message>,
    message_bytes<Message>,   detail::chain_of(message_bytes<Message>),
    meta::type_name<Message>, is_own_message<Message>,
    marked_urgent<Message>,   tell_check_of<Message>};

template <class Message>
[[nodiscard, gnu::always_inline]] inline Message& payload_of(envelope* message) noexcept {
  return *__builtin_launder(reinterpret_cast<Message*>(reinterpret_cast<unsigned char*>(message) +
                                                       message_offset<Message>));
}

[[nodiscard]] inline void* payload_address(envelope* message) noexcept {
  return reinterpret_cast<unsigned char*>(message) + message->operations->offset;
}

// Allocates an envelope whose message is not yet constructed.
template <class Message>
[[nodiscard, gnu::always_inline]] inline envelope* make_envelope(const actor_handle& to,
                                                                 std::uint16_t tag) {
  static_assert(alignof(Message) <= block_unit,
                "casty::actor_ref: a message is aligned to more than 64 bytes; keep the "
                "over-aligned part behind a pointer");
  constexpr auto kind = marked_urgent<Message> ? envelope_kind::urgent : envelope_kind::message;
  return ::new (detail::allocate_block(message_bytes<Message>))
      envelope{nullptr, to.actor, to.generation, tag, kind, 0, &operations_of<Message>};
}

template <class Message>
[[nodiscard, gnu::always_inline]] inline void* payload_storage(envelope* open) noexcept {
  return reinterpret_cast<unsigned char*>(open) + message_offset<Message>;
}

// Constructs a message directly in its envelope: `make` receives the address.
template <class Message, class Make>
[[nodiscard]] envelope* seal_with(const actor_handle& to, std::uint16_t tag, Make&& make) {
  envelope* open = detail::make_envelope<Message>(to, tag);
  block_guard guard(open, message_bytes<Message>);
  make(detail::payload_storage<Message>(open));
  guard.block = nullptr;
  return open;
}

// Sends an envelope to its actor, from any thread. A message that cannot be delivered becomes a
// dead letter.
void post(envelope* message) noexcept;
// Like `post`, for an envelope of kind `message`. The target is passed again because a load from
// the envelope would have to wait for the store that has just written it.
void post_message(cell* actor, std::uint32_t generation, envelope* message) noexcept;
// For an envelope of kind `message` or `urgent`.
inline void post_message(const actor_handle& to, envelope* message) noexcept {
  if (message->kind == envelope_kind::urgent) [[unlikely]] {
    post(message);
  } else {
    post_message(to.actor, to.generation, message);
  }
}
// The same without a test, where the type is known.
template <bool IsUrgent>
[[gnu::always_inline]] inline void post_sealed(const actor_handle& to, envelope* message) noexcept {
  if constexpr (IsUrgent) {
    detail::post(message);
  } else {
    detail::post_message(to.actor, to.generation, message);
  }
}

// Translates the position of a message through the table of a narrowed ref.
[[nodiscard]] std::uint16_t translate(std::uint32_t table, unsigned position) noexcept;

// Returns the number of the table that applies `step` first, and then `table`. Equal arguments give
// equal numbers. Tables are never freed.
[[nodiscard]] std::uint32_t intern_table(std::uint32_t table, const std::uint16_t* step,
                                         unsigned size);

}  // namespace casty::detail
