/// @file
/// Estimates the memory that a message holds outside of its own object.
#pragma once

#include <cstddef>
#include <iterator>
#include <type_traits>
#include <utility>
#include <variant>

#include "casty/meta/fields.hpp"
#include "casty/wire/members.hpp"

namespace casty::detail {

/// Whether `meta::field_at` reaches the fields of a type.
template <class Type>
concept has_plain_fields =
    std::is_aggregate_v<Type> && wire::derived_layout<Type> && !wire::adapted_for_hana<Type>;

/// It follows containers, optional values, variants, pairs and plain structs. It does not follow
/// pointers, or types that serialize themselves.
template <class Value>
[[nodiscard]] std::size_t heap_bytes(const Value& value) noexcept {
  if constexpr (std::is_trivially_destructible_v<Value>) {  // NOLINT(bugprone-branch-clone)
    return 0;
  } else if constexpr (requires { value.get_allocator(), std::size(value); }) {
    using element = typename Value::value_type;
    std::size_t bytes = std::size(value) * sizeof(element);
    if constexpr (!std::is_trivially_destructible_v<element>) {
      for (const element& each : value) {
        bytes += detail::heap_bytes(each);
      }
    }
    return bytes;
  } else if constexpr (requires { value.has_value(), value.value(), *value; }) {
    return value.has_value() ? detail::heap_bytes(*value) : 0;
  } else if constexpr (requires { std::variant_size<Value>::value; }) {
    return value.valueless_by_exception()
               ? 0
               : std::visit([](const auto& each) { return detail::heap_bytes(each); }, value);
  } else if constexpr (requires { std::tuple_size<Value>::value, value.first, value.second; }) {
    return detail::heap_bytes(value.first) + detail::heap_bytes(value.second);
  } else if constexpr (has_plain_fields<Value>) {
    std::size_t bytes = 0;
    wire::for_each_member(value, [&](const auto& field) { bytes += detail::heap_bytes(field); });
    return bytes;
  } else {
    return 0;
  }
}

}  // namespace casty::detail
