/// @file
/// Encodes and decodes the messages of outboxes, which may be requests.
///
/// Includes cereal.
#pragma once

#include <array>
#include <type_traits>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/persistence/detail/stored_message.hpp"
#include "casty/remote/detail/protocol_descriptor.hpp"
#include "casty/sharding/detail/entity_ask.hpp"
#include "casty/wire/detail/reply_member.hpp"
#include "casty/wire/diagnostics.hpp"

namespace casty {

// diagnostic
/// Diagnostic for `outbox().tell` without a value for a scalar field that has no default.
template <class Message, class Place>
struct outbox_message_lacks_a_value_for : detail::diagnostic {
  static_assert(detail::is_free_of<outbox_message_lacks_a_value_for>,
                "casty::outbox: a field of the message is left out, and has no default; pass its "
                "value, or give the field a default");
};

}  // namespace casty

namespace casty::detail {

template <class Field>
inline constexpr bool is_deliverable_field = wire::serializable<Field>;
template <class Reply>
inline constexpr bool is_deliverable_field<reply_to<Reply>> = true;
template <class... Fields>
inline constexpr bool is_deliverable_field<meta::type_list<Fields...>> =
    (is_deliverable_field<Fields> && ...);

// Only a constant expression shows whether a field has a default member initializer.
template <class Message>
constexpr bool can_be_constant() {
  [[maybe_unused]] Message made;  // NOLINT(misc-const-correctness)
  return true;
}
template <class Message, unsigned Position>
constexpr bool reads_default() {
  Message made;
  [[maybe_unused]] const auto value = meta::field_at<Position>(made);
  return true;
}
template <class Message, unsigned Position>
concept lacks_default =
    std::is_aggregate_v<Message> && wire::derived_layout<Message> &&
    wire::detail::has_bindable_fields<Message> && (Position < meta::initializer_count<Message>) &&
    std::is_scalar_v<meta::at<meta::fields<Message>, Position>> &&
    requires { typename std::bool_constant<detail::can_be_constant<Message>()>; } &&
    !requires { typename std::bool_constant<detail::reads_default<Message, Position>()>; };

// If its schema does not show an inherited `reply_to`, a request is stored like any other message,
// and the sender passes its base class as one value.
template <class Message>
concept stored_as_request = request<Message> && (!wire::detail::inherits_reply<Message> ||
                                                 wire::detail::lists_reply<Message>);

struct delivery_writer {
  template <class Message>
  [[nodiscard]] static consteval bool can_store() {
    if constexpr (stored_as_request<Message> && wire::sendable<Message> &&
                  wire::derived_layout<Message>) {
      return is_deliverable_field<wire::members<Message>>;
    } else {
      return wire::detail::storable<Message>;
    }
  }

  template <class Message, class... Fields>
  [[nodiscard]] static stored_message store(Fields&&... fields) {
    if constexpr (std::is_same_v<meta::type_list<Message>,
                                 meta::type_list<std::remove_cvref_t<Fields>...>>) {
      return detail::store_message(fields...);
    } else if constexpr (stored_as_request<Message>) {
      reply_to<reply_of<Message>> nobody = ignored;
      return detail::store_message(
          detail::entity_request<Message>(nobody, std::forward<Fields>(fields)...));
    } else {
      if constexpr (lacks_default<Message, sizeof...(Fields)>) {
        outbox_message_lacks_a_value_for<Message, field<sizeof...(Fields) + 1>>::see();
      }
      return detail::store_message(detail::built<Message>([&](void* storage) {
        detail::build_message<Message>(storage, std::forward<Fields>(fields)...);
      }));
    }
  }
};

/// Like `wire::decode_stored`, with the decoder that the message has for other nodes.
[[nodiscard]] void* read_sendable(const stored_message& stored,
                                  const wire::detail::stored_labels& local,
                                  void* (*make)(wire::input_archive& from));

/// Not inlined, so that shard actors, outboxes and gateways share one decoder for each message.
template <class Message>
[[nodiscard, gnu::noinline]] Message decode_shared(wire::input_archive& from) {
  return wire::detail::maker<Message>::make(from);
}

template <class Message>
[[nodiscard]] void* make_sendable(wire::input_archive& from) {
  return new Message(detail::decode_shared<Message>(from));
}

template <class Message>
[[nodiscard]] void* read_delivery(const stored_message& stored) {
  if constexpr (wire::upcasted<Message> && wire::serializable<Message>) {
    return detail::read_storable<Message>(stored);
  } else {
    return detail::read_sendable(stored, wire::detail::labels_of<Message>(),
                                 &make_sendable<Message>);
  }
}

template <class... Messages>
[[nodiscard]] message_readers delivery_readers(meta::type_list<Messages...> /*all*/) noexcept {
  static constexpr std::array<message_reader, sizeof...(Messages)> readers{
      detail::reader_with<Messages>(&read_delivery<Messages>, &make_sendable<Messages>)...};
  return readers;
}

}  // namespace casty::detail
