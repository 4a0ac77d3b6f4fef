/// @file
/// Encodes and decodes messages between nodes. In addition to the codec of journals, they may
/// contain refs and reply_to fields.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/core/reply_to.hpp"
#include "casty/remote/detail/ref_resolver.hpp"
#include "casty/wire/codec.hpp"

namespace casty::wire {

namespace detail {

template <class Protocol>
[[nodiscard]] const protocol_descriptor& descriptor_of() noexcept;
template <class Reply>
[[nodiscard]] std::unique_ptr<pending_reply> keep_reply_to(const reply_to<Reply>& asker);
template <class Reply>
[[nodiscard]] reply_to<Reply> make_remote_reply_to(ref_resolver& refs,
                                                   std::shared_ptr<reply_route> route);

// @throws  `casty::error` if the pointer is null. This is the case in a journal, for example, which
//          cannot store refs.
[[nodiscard]] ref_resolver& checked(ref_resolver* known);
[[nodiscard]] message_writer& checked(message_writer* known);

// The first byte of a `reply_to`: the kind of its receiver. The numbers never change.
enum class reply_kind : std::uint8_t {
  ignored = 0,  // nothing follows
  ask = 1,      // the number of the ask follows
  actor = 2,    // the address of the actor follows, as in an `actor_ref`
};
// @throws  `casty::error` with corrupt for any other number.
[[nodiscard]] reply_kind read_reply_kind(byte_reader& from);

// The part of `write_message` that does not depend on the type.
void end_message_with(message_writer& to, const value_kind& kind, value_writer write,
                      const void* value);

template <class Protocol>
struct maker<actor_ref<Protocol>> {
  static actor_ref<Protocol> make(input_archive& from) {
    return casty::detail::ref_access::make<Protocol>(
        checked(from.refs()).read_ref(from.bytes(), detail::descriptor_of<Protocol>()));
  }
};
template <class Reply>
struct maker<reply_to<Reply>> {
  static reply_to<Reply> make(input_archive& from) {
    switch (read_reply_kind(from.bytes())) {
      case reply_kind::ignored:
        return ignored;
      case reply_kind::actor:
        return maker<actor_ref<Reply>>::make(from);
      default:
        ref_resolver& refs = checked(from.refs());
        return detail::make_remote_reply_to<Reply>(refs, refs.read_reply_to(from.bytes()));
    }
  }
};

}  // namespace detail

// Functions that cereal finds by argument-dependent lookup.

template <class Protocol>
void save(output_archive& archive, const actor_ref<Protocol>& ref) {
  detail::checked(archive.message())
      .refs()
      .write_ref(archive.bytes(), casty::detail::ref_access::get(ref),
                 detail::descriptor_of<Protocol>());
}
template <class Reply>
void save(output_archive& archive, const reply_to<Reply>& to) {
  using casty::detail::reply_access;
  using detail::reply_kind;
  const casty::detail::actor_handle actor = reply_access::actor_of(to);
  const reply_kind kind = actor.actor != nullptr         ? reply_kind::actor
                          : reply_access::is_ignored(to) ? reply_kind::ignored
                                                         : reply_kind::ask;
  archive.bytes().append_number(static_cast<std::uint8_t>(kind));
  if (kind == reply_kind::ignored) {
    return;  // an outbox can store it
  }
  message_writer& message = detail::checked(archive.message());
  if (kind == reply_kind::actor) {
    message.refs().write_ref(archive.bytes(), actor, detail::descriptor_of<Reply>());
  } else {
    message.refs().write_reply_to(message, detail::keep_reply_to(to));
  }
}

/// Appends `value` to a message that has begun, and ends the message.
///
/// @throws  Like `encode`. The asks in the message have then failed.
template <sendable Type>
void write_message(message_writer& to, const Type& value) {
  if constexpr (detail::is_guessed<Type>) {
    detail::guess_error<Type>::see();
  }
  detail::end_message_with(to, detail::kind_of_value<Type>, &detail::writer<Type>::write,
                           __builtin_addressof(value));
}

/// Like `decode`, for messages between nodes.
///
/// @param plan  Null if the sender has no further fields.
template <sendable Type>
[[nodiscard]] Type decode_message(byte_view from, ref_resolver& refs,
                                  missing_fields missing = missing_fields::refused,
                                  const field_plan* plan = nullptr) {
  return detail::decode_with<Type>(from, missing, detail::origin::peer, plan, &refs);
}

}  // namespace casty::wire
