/// @file
/// Encodes and decodes messages between nodes. In addition to the codec of journals, they may
/// contain refs and reply_to fields, and types without a default constructor.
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

// A layer above may specialize `writer` and `maker` for its messages.
template <class Type>
struct writer {
  static void write(output_archive& to, const Type& value) { to(value); }
};

// True if a field can be left out of the initializer of its struct, and be read afterwards.
template <class Field>
concept can_be_defaulted = !std::is_const_v<Field> && requires(void (*take)(Field)) { take({}); } &&
                           std::is_default_constructible_v<Field>;

// The number of fields up to the last one without a default.
template <class Struct, std::size_t... Positions>
consteval std::size_t count_required(std::index_sequence<Positions...> /*all*/) {
  std::size_t count = 0;
  ((count =
        can_be_defaulted<
            std::remove_reference_t<decltype(detail::member<Positions>(std::declval<Struct&>()))>>
            ? count
            : Positions + 1),
   ...);
  return count;
}

[[noreturn]] void throw_without_default(std::string_view type, std::uint64_t stored);

template <class Type>
struct maker {
  static Type make(input_archive& from) {
    if constexpr (std::is_default_constructible_v<Type>) {
      Type value{};
      from(value);
      return value;
    } else {
      constexpr std::size_t required =
          detail::count_required<Type>(std::make_index_sequence<member_count<Type>>{});
      return make_fields(from, std::make_index_sequence<required>{},
                         std::make_index_sequence<member_count<Type> - required>{});
    }
  }
  // Braces guarantee that the fields are read in order. The further fields get their default member
  // initializers.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
  template <std::size_t... Positions, std::size_t... Further>
  static Type make_fields(input_archive& from, std::index_sequence<Positions...>,
                          std::index_sequence<Further...>) {
    constexpr std::size_t required = sizeof...(Positions);
    from.enter();
    const std::uint64_t stored = from.read_fields(member_count<Type>);
    if (stored < required) [[unlikely]] {
      detail::throw_without_default(name_of<Type>, stored);
    }
    Type made{maker<meta::at<members<Type>, Positions>>::make(from)...};
    ((required + Further < stored ? (void)from(detail::member<required + Further>(made)) : void()),
     ...);
    if (stored > member_count<Type>) [[unlikely]] {
      from.skip_fields(struct_key_of<Type>, member_count<Type>, stored);
    }
    from.leave();
    return made;
  }
#pragma GCC diagnostic pop
};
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
template <class Part>
  requires(!std::is_default_constructible_v<Part>)
void load(input_archive& archive, std::optional<Part>& value) {
  value.reset();
  if (const bool is_empty = archive.bytes().template read_number<bool>(); !is_empty) {
    value.emplace(detail::maker<Part>::make(archive));
  }
}
template <class Part, class Allocator>
  requires(!std::is_default_constructible_v<Part>)
void load(input_archive& archive, std::vector<Part, Allocator>& values) {
  values.clear();
  load_each(archive, [&] { values.push_back(detail::maker<Part>::make(archive)); });
}

/// Appends `value` to a message that has begun, and ends the message.
///
/// @throws  Like `encode`. The asks in the message have then failed.
template <sendable Type>
void write_message(message_writer& to, const Type& value) {
  try {
    try {
      auto&& archive = detail::archive_for<output_archive, Type>();
      const detail::outer_value outer(archive);
      archive.begin(to.bytes(), &to);
      archive.value().plan = to.plan();
      detail::writer<Type>::write(archive, value);
    } catch (const cereal::Exception& failed) {
      detail::throw_not_encoded(detail::label_name_of<Type>, failed.what());
    }
  } catch (...) {
    to.end();
    to.refs().drop_message(to.bytes().view(), code_of_caught());
    throw;
  }
  to.end();
}

/// Like `decode`, for messages between nodes.
///
/// @param plan  Null if the sender has no further fields.
template <sendable Type>
[[nodiscard]] Type decode_message(byte_view from, ref_resolver& refs,
                                  missing_fields missing = missing_fields::refused,
                                  const field_plan* plan = nullptr) {
  try {
    auto&& archive = detail::archive_for<input_archive, Type>();
    const detail::outer_value outer(archive);
    archive.begin(from, missing, &refs);
    archive.value().plan = plan;
    Type value = detail::maker<Type>::make(archive);
    if (archive.bytes().left() != 0) [[unlikely]] {
      detail::throw_left_over(detail::label_name_of<Type>, archive.bytes().position(),
                              archive.bytes().left());
    }
    return value;
  } catch (const cereal::Exception& failed) {
    detail::throw_corrupt(detail::label_name_of<Type>, failed.what());
  }
}

}  // namespace casty::wire
