/// @file
/// The actor of a shard on one node: a handler for each message of the entities, around the
/// compiled `shard_runner`.
///
/// Includes cereal.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "casty/actor.hpp"
#include "casty/cluster/system.hpp"
#include "casty/sharding/detail/delivery_codec.hpp"
#include "casty/sharding/detail/shard_messages.hpp"

namespace casty::detail {

// The slot of a shard actor's behavior holds an owning pointer to its runner.
using runner_slot = closure_storage<sharding::shard_runner*>;
void destroy_runner(void* slot) noexcept;

// The handlers of `common_shard_messages`.
[[nodiscard]] step handle_shard_flush(cell* self, void* slot, envelope* message);
[[nodiscard]] step handle_shard_flushed(cell* self, void* slot, envelope* message);
[[nodiscard]] step handle_shard_call(cell* self, void* slot, envelope* message);
[[nodiscard]] step handle_shard_event(cell* self, void* slot, envelope* message);

// See the functions of `shard` with these names.
[[nodiscard]] const actor_handle* entity_for(sharding::shard_runner& runner,
                                             const shard_header& header, const std::string& id);
// Like `entity_for`, but null also for an ask that the entity should check.
[[nodiscard]] const actor_handle* entity_for_request(sharding::shard_runner& runner,
                                                     const shard_header& header,
                                                     const std::string& id);
// Takes the message of an envelope with a `routed` to a peer, or into the queues of the shard.
void route_further(sharding::shard_runner& runner, envelope* incoming);

template <class Protocol, class Message>
[[nodiscard]] step handle_routed(cell* /*self*/, void* slot, envelope* incoming) {
  routed<Message>& message = detail::payload_of<routed<Message>>(incoming);
  constexpr auto find = has_visible_ask<Message> ? &entity_for_request : &entity_for;
  const actor_handle* const entity =
      find(*runner_slot::stored_in(slot), message.header, message.entity);
  if (entity == nullptr || incoming->is_of_send()) {
    detail::route_further(*runner_slot::stored_in(slot), incoming);
  } else {
    constexpr unsigned position = meta::index_of<messages_of<Protocol>, Message>;
    try {
      envelope* const sealed = detail::seal_with<Message>(
          *entity, static_cast<std::uint16_t>(position),
          [&](void* storage) { ::new (storage) Message(std::move(message.message)); });
      sealed->flags = detail::flags_for(request<Message> ? message.header.sender : sender_kind{});
      detail::post_sealed<marked_urgent<Message>>(*entity, sealed);
    } catch (...) {
      detail::report_failed_move();
    }
  }
  message.~routed();
  return step::same;
}

// The handlers, in the order of `shard_messages`.
template <class Protocol, class Messages = messages_of<Protocol>>
struct shard_handlers;
template <class Protocol, class... Messages>
struct shard_handlers<Protocol, meta::type_list<Messages...>> {
  static constexpr behavior_table<messages_of<shard_messages<Protocol>>::size> table{
      {nullptr, &destroy_runner, nullptr, nullptr},
      {&handle_shard_flush, &handle_shard_flushed, &handle_shard_call, &handle_shard_event,
       &handle_routed<Protocol, Messages>...}};
  static constexpr std::array<const parcel_descriptor*, sizeof...(Messages)> parcels{
      &parcel_descriptor_of<Protocol, Messages>...};
};

/// Everything that shard actors need of the protocol of their entities.
struct shard_protocol {
  std::string_view name;
  const void* key;          // the identity of the protocol
  const void* traffic_key;  // the same for its `shard_traffic`
  const wire::protocol_descriptor* traffic;
  const behavior_operations* operations;  // of a shard actor
  message_readers readers;
  const parcel_descriptor* const* parcels;  // one for each reader
};

template <class Protocol>
[[nodiscard]] shard_protocol shard_protocol_of() {
  using traffic = shard_traffic<Protocol>;
  detail::register_protocol(protocol_tag<traffic>{});
  return {meta::type_name<Protocol>,
          detail::identity_of<Protocol>(),
          detail::identity_of<traffic>(),
          &wire::detail::descriptor_of<traffic>(),
          &shard_handlers<Protocol>::table.operations,
          detail::delivery_readers(messages_of<Protocol>{}),
          shard_handlers<Protocol>::parcels.data()};
}

}  // namespace casty::detail
