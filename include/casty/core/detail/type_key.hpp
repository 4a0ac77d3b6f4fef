/// @file
/// The identity of a type in a process, over all its shared objects.
///
/// The address of a template's variable is not enough. A shared object has a copy of its own if it
/// hides its symbols, or if it is a plugin.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <typeinfo>

#include "casty/meta/type_name.hpp"

namespace casty::detail {

// The number of the executable or shared object that includes this header. 0 until its first use.
[[gnu::visibility("hidden")]] inline std::uint32_t own_binary_number = 0;

// Describes a type to `identify`.
struct type_key {
  std::string_view name;
  const std::type_info* info;  // null without RTTI
  std::size_t bytes;           // 0 for an incomplete type
  std::uint32_t* binary_number;
  const void* identity = nullptr;  // the result of `identify`, after the first call
};

template <class Type>
struct type_tag {};

template <class Type>
consteval type_key make_type_key() noexcept {
  type_key key{meta::detail::pretty<Type>(), nullptr, 0, &own_binary_number};
#ifdef __cpp_rtti
  key.info = &typeid(type_tag<Type>);
#endif
  if constexpr (requires { sizeof(Type); }) {
    key.bytes = sizeof(Type);  // NOLINT(bugprone-sizeof-expression): the type may be a pointer
  }
  return key;
}

template <class Type>
inline constinit type_key type_key_of = detail::make_type_key<Type>();

// Returns the same address for all keys of a type. It stays valid after a plugin is unloaded.
// Allocates in the first call for a key.
[[nodiscard]] const void* identify(type_key& key);

template <class Type>
[[nodiscard]] const void* identity_of() {
  return detail::identify(type_key_of<Type>);
}

[[nodiscard]] inline bool is_same_type(type_key& left, type_key& right) {
  return &left == &right || detail::identify(left) == detail::identify(right);
}

}  // namespace casty::detail
