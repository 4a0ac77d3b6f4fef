/// @file
/// Describes a user's message to an entity, so that the code which routes it is compiled once.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "casty/sharding/detail/heap_bytes.hpp"
#include "casty/sharding/detail/request_reply.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

struct parcel_descriptor {
  std::uint16_t position;  // in the protocol of the entity
  const message_operations* plain;
  const message_operations* with_route;
  const request_operations* request;  // null if the message cannot be retried
  void (*move)(void* to, void* message);
  const ask_state* (*ask_in)(const void* message) noexcept;
  std::size_t (*heap_bytes)(const void* message) noexcept;
  std::uint32_t offset_in_routed;
};

/// In each `routed`, the id follows the header directly.
inline constexpr std::size_t routed_id_offset = sizeof(shard_header);
inline constexpr std::size_t routed_id_end = routed_id_offset + sizeof(std::string);
static_assert(routed_id_offset % alignof(std::string) == 0);

/// Logs the current exception, which the constructor of a message has thrown in a shard actor. That
/// message is lost, but the shard continues.
void report_failed_move() noexcept;

template <class Message>
inline constexpr const request_operations* request_operations_of = nullptr;
template <class Message>
  requires can_be_repeated<Message>
inline constexpr const request_operations* request_operations_of<Message> =
    &request_reply<Message>::operations;

template <class Message>
struct parcel_functions {
  static void move(void* to, void* message) {
    ::new (to) Message(std::move(*static_cast<Message*>(message)));
  }
  static const ask_state* ask_in([[maybe_unused]] const void* message) noexcept {
    if constexpr (has_visible_ask<Message>) {
      return reply_access::ask_of(detail::reply_field(*static_cast<const Message*>(message)));
    } else {
      return nullptr;
    }
  }
  static std::size_t heap_bytes(const void* message) noexcept {
    return detail::heap_bytes(*static_cast<const Message*>(message));
  }
};

template <class Protocol, class Message>
inline constexpr parcel_descriptor parcel_descriptor_of{
    .position = meta::index_of<messages_of<Protocol>, Message>,
    .plain = &operations_of<Message>,
    .with_route = &operations_of<routed<Message>>,
    .request = request_operations_of<Message>,
    .move = &parcel_functions<Message>::move,
    .ask_in = &parcel_functions<Message>::ask_in,
    .heap_bytes = &parcel_functions<Message>::heap_bytes,
    .offset_in_routed =
        (routed_id_end + alignof(Message) - 1) / alignof(Message) * alignof(Message)};

}  // namespace casty::detail
