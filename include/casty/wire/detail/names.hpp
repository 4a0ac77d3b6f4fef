/// @file
/// `named_value`: a stored type with its names and its earlier versions, for compiled code.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/wire/codec.hpp"
#include "casty/wire/detail/type_names.hpp"

namespace casty::wire::detail {

/// Appends the bytes of the current version, for stored bytes of an earlier one.
using bytes_upcaster = void (*)(const type_label& stored, byte_view from, byte_buffer& to);

template <class Type>
void upcast_bytes(const type_label& stored, byte_view from, byte_buffer& to) {
  const Type value = wire::decode_stored<Type>(stored, from);
  detail::encode_value(to, origin::storage, kind_of_value<Type>, &writer<Type>::write,
                       __builtin_addressof(value));
}
template <class Type>
inline constexpr bytes_upcaster upcaster_of = nullptr;
template <upcasted Type>
  requires serializable<Type>
inline constexpr bytes_upcaster upcaster_of<Type> = &detail::upcast_bytes<Type>;

/// The names of a stored type, for tools that meet its values in a journal.
struct named_value {
  bool (*is_titled)(std::string_view name) = nullptr;  // null: the type cannot be stored
  std::uint32_t version = 0;
  const type_names* names = nullptr;
  const type_label* label = nullptr;
  bytes_upcaster upcast = nullptr;     // null without an upcaster
  const named_value* older = nullptr;  // the argument of the upcaster
  std::uint32_t names_revision = 0;
  spelling spelled = {};
};

template <class Type>
constexpr const named_value* older_named() noexcept;

template <class Type>
inline constexpr named_value as_named = {};
template <sendable Type>
inline constexpr named_value as_named<Type> = {&wire::is_titled<Type>,  version_of<Type>,
                                               &names_of<Type>::value,  &label_of<Type>,
                                               upcaster_of<Type>,       detail::older_named<Type>(),
                                               names_revision_of<Type>, spelling_of<Type>};

template <class Type>
constexpr const named_value* older_named() noexcept {
  if constexpr (upcasted<Type> && serializable<Type>) {
    return &as_named<older_of<Type>>;
  } else {
    return nullptr;
  }
}

}  // namespace casty::wire::detail
