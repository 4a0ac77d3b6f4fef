/// @file
/// Estimates the memory that a message holds outside of its own object.
#pragma once

#include <cstddef>
#include <iterator>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>

#include "casty/wire/serializable.hpp"

namespace casty::detail {

/// Whether `wire::detail::with_members` reaches the fields of a type.
template <class Type>
concept has_plain_fields = wire::derived_layout<Type> && !wire::detail::has_odd_shape<Type>;

/// It follows the standard containers, optional values, variants, tuples and plain structs. It does
/// not follow pointers, or classes whose shape `wire` does not know, even if they look like
/// containers: a JSON number, for example, iterates over itself.
template <class Value>
[[nodiscard]] std::size_t heap_bytes(const Value& value) noexcept {
  constexpr std::string_view kind = wire::detail::shape<Value>::keyword;
  std::size_t bytes = 0;  // NOLINT(misc-const-correctness): most branches change it
  [[maybe_unused]] const auto add = [&bytes](const auto&... parts) -> void {
    ((bytes += detail::heap_bytes(parts)), ...);
  };
  if constexpr (std::is_trivially_destructible_v<Value>) {
    return 0;
  } else if constexpr (wire::detail::counted<Value> || kind == "text" || kind == "array") {
    using element = std::iter_value_t<Value>;
    bytes = kind == "array" ? 0 : std::size(value) * sizeof(element);
    if constexpr (!std::is_trivially_destructible_v<element>) {
      for (const element& each : value) {
        bytes += detail::heap_bytes(each);
      }
    }
  } else if constexpr (kind == "optional") {
    bytes = value.has_value() ? detail::heap_bytes(*value) : 0;
  } else if constexpr (kind == "variant" && requires { value.index(); }) {
    if (!value.valueless_by_exception()) {
      std::visit(add, value);
    }
  } else if constexpr (kind == "tuple") {
    std::apply(add, value);
  } else if constexpr (has_plain_fields<Value>) {
    wire::detail::with_members(value, add);
  }
  return bytes;
}

}  // namespace casty::detail
