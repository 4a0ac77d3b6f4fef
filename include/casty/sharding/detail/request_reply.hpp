/// @file
/// Stores the reply to a request that is applied once, and sends it again if the request repeats.
///
/// Includes cereal.
#pragma once

#include <concepts>

#include "casty/core/request.hpp"
#include "casty/meta/copyable.hpp"
#include "casty/persistence/detail/request_records.hpp"
#include "casty/sharding/detail/compared_fields.hpp"
#include "casty/wire/codec.hpp"
#include "casty/wire/detail/reply_member.hpp"

namespace casty::detail {

// A request is copied for each attempt, with another reply_to.
template <class Message>
inline constexpr bool can_be_copied =
    std::copy_constructible<Message> && meta::is_copyable<Message> && wire::derived_layout<Message>;
/// True if an entity can apply a request exactly once.
template <class Message>
inline constexpr bool can_be_repeated = false;
template <request Message>
inline constexpr bool can_be_repeated<Message> =
    can_be_copied<Message> && wire::detail::has_reply_member<Message> &&
    wire::detail::storable<reply_of<Message>>;

/// True if a shard can find the ask of a message.
template <class Message>
inline constexpr bool has_visible_ask = false;
template <request Message>
inline constexpr bool has_visible_ask<Message> =
    wire::derived_layout<Message> && wire::detail::has_reply_member<Message>;

template <class Message>
[[nodiscard]] auto& reply_field(Message& request) noexcept {
  return wire::detail::reply_member(request);
}

template <class Message>
struct request_reply {
  using reply_type = reply_of<Message>;

  [[nodiscard]] static const reply_to<reply_type>& reply_to_in(const void* request) noexcept {
    return detail::reply_field(*static_cast<const Message*>(request));
  }
  static ask_state* ask_of(const void* request) {
    return reply_access::ask_of(reply_to_in(request));
  }
  static stored_value reply_in(ask_state* completed_ask) {
    static const stored_type whole(wire::detail::labels_of<reply_type>().whole);
    stored_value stored = stored_value::of(detail::stored_reply<reply_type>(completed_ask));
    stored.type = whole;
    return stored;
  }
  static void reply(const void* request, const stored_value& stored) {
    bool has_skipped = false;  // the record keeps its bytes
    reply_to_in(request).tell(
        wire::decode_stored<reply_type>(stored.type.label(), stored.bytes, &has_skipped));
  }
  static void fail(const void* request, errc failure) {
    reply_access::fail(reply_to_in(request), failure);
  }

  static constexpr recorded_request operations{{&operations_of<Message>, &fail},
                                               &ask_of,
                                               &reply_in,
                                               &reply,
                                               wire::detail::label_name_of<Message>,
                                               &wire::is_titled<Message>,
                                               wire::description_of<Message>,
                                               &detail::hash_first_fields<Message>,
                                               &detail::enumerators_of<Message>,
                                               entity_ref_encoder_of<Message>()};
};

}  // namespace casty::detail
