/// @file
/// Estimates the size of an element of a source, without serializing it.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <iterator>
#include <tuple>
#include <type_traits>
#include <variant>

#include "casty/wire/serializable.hpp"

namespace casty::detail {

// A batch has at most this size, or one element. So an estimate may be 15 times too low before a
// batch exceeds the limit of a message.
inline constexpr std::size_t source_batch_bytes = std::size_t{1} << 20U;
// A ref is sent with its path, and gets a proxy. This also limits the refs in a message.
inline constexpr std::size_t source_ref_bytes = 2048;
// The links of an entry of a list, set or map, and the header of its allocation.
inline constexpr std::size_t source_entry_bytes = 48;

template <class Type>
concept has_visible_fields = !wire::detail::marked_local<Type> && wire::derived_layout<Type> &&
                             !wire::detail::has_odd_shape<Type>;

// The bytes that `value` owns outside of itself. A class with hidden content fills a batch.
template <class Type>
[[nodiscard]] std::size_t owned_bytes(const Type& value) {
  constexpr std::string_view kind = wire::detail::shape<Type>::keyword;
  std::size_t bytes = 0;
  [[maybe_unused]] const auto add = [&bytes](const auto&... parts) -> void {
    ((bytes += detail::owned_bytes(parts)), ...);
  };
  if constexpr (wire::detail::is_address<Type>) {
    bytes = source_ref_bytes;
  } else if constexpr (std::is_trivially_copyable_v<Type> &&
                       std::is_trivially_default_constructible_v<Type>) {
    return 0;  // it has no ref, and may have fields that cannot be visited, such as bit-fields
  } else if constexpr (wire::detail::counted<Type> || kind == "text" || kind == "array") {
    using part = std::iter_value_t<Type>;
    if constexpr (requires { value.capacity(); }) {
      bytes = value.capacity() * sizeof(part);
    } else if constexpr (kind != "array") {
      bytes = value.size() * (sizeof(part) + source_entry_bytes);
    }
    if constexpr (!std::is_scalar_v<part>) {
      for (const part& each : value) {
        add(each);
      }
    }
  } else if constexpr ((kind == "optional" || kind == "pointer") && requires { sizeof(*value); }) {
    if (value) {
      bytes = kind == "pointer" ? sizeof(*value) : 0;
      add(*value);
    }
  } else if constexpr (wire::converted<Type>) {
    add(stored_as<Type>::to_stored(value));
  } else if constexpr (kind == "variant" && requires { value.index(); }) {
    std::visit(add, value);
  } else if constexpr (kind == "tuple") {
    std::apply(add, value);
  } else if constexpr (has_visible_fields<Type>) {
    wire::for_each_member(value, add);
  } else if constexpr (!std::is_trivially_copyable_v<Type>) {
    bytes = source_batch_bytes;
  }
  return bytes;
}

}  // namespace casty::detail
