/// @file
/// Plans the construction of an adapted aggregate that has no default constructor, such as a
/// request.
///
/// An adaptation may list the fields in any order, and omits the base classes. So the reader first
/// constructs a *blank* struct from placeholders, and then assigns each field through its accessor.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

#include <boost/hana/concept/struct.hpp>

#include "casty/meta/bases.hpp"
#include "casty/wire/detail/adapted_fields.hpp"

namespace casty::wire::detail {

// Each class needs placeholders up to its last field without a default constructor.
template <class Struct>
constexpr bool needs_placeholder(std::size_t position) noexcept {
  const field_place& field = places_of<Struct>[position];
  bool is_needed = false;
  for (const field_place& other : places_of<Struct>) {
    is_needed |= !other.has_default && other.offset >= field.offset && other.owner == field.owner;
  }
  return is_needed;
}

// The number of listed fields that the bytes must contain. A placeholder displaces the default
// member initializer of its field.
template <class Struct>
inline constexpr std::size_t required_in_blank = [] {
  std::size_t count = adapted_positions<Struct>::size();
  while (count > 0 && !detail::needs_placeholder<Struct>(count - 1)) {
    --count;
  }
  return count;
}();

// Calls `use` with the position of the field for each placeholder of `Class`, in their order.
template <class Struct, class Class, class Use>
constexpr void for_each_placeholder(const Use& use) {
  for (const std::size_t at : memory_order_of<Struct>) {
    const field_place& field = places_of<Struct>[at];
    if (field.owner == meta::detail::pretty<Class>() && detail::needs_placeholder<Struct>(at)) {
      for (std::size_t left = field.initializers; left > 0; --left) {
        use(at);
      }
    }
  }
}
template <class Struct, class Class>
inline constexpr std::size_t placeholder_count = [] {
  std::size_t count = 0;
  detail::for_each_placeholder<Struct, Class>([&count](std::size_t /*position*/) { ++count; });
  return count;
}();
template <class Struct, class Class>
inline constexpr auto placeholders_of = [] {
  std::array<std::size_t, placeholder_count<Struct, Class>> positions = {};
  std::size_t next = 0;
  detail::for_each_placeholder<Struct, Class>([&](std::size_t at) { positions[next++] = at; });
  return positions;
}();
template <class Struct, class Class, std::size_t... Indices>
constexpr auto list_placeholders(std::index_sequence<Indices...> /*all*/) noexcept {
  return std::index_sequence<placeholders_of<Struct, Class>[Indices]...>{};
}
template <class Struct, class Class>
using placeholder_positions = decltype(detail::list_placeholders<Struct, Class>(
    std::make_index_sequence<placeholder_count<Struct, Class>>{}));

template <class Struct, std::size_t Position>
using placeholder_type = std::remove_all_extents_t<adapted_type<Struct, Position>>;

// `Class` is `Struct` or one of its bases.
template <class Struct, class Class>
inline constexpr bool can_be_blank = std::is_default_constructible_v<Class>;

template <class Struct, class Class, class... Bases, std::size_t... Positions>
consteval bool takes_placeholders(meta::type_list<Bases...> /*bases*/,
                                  std::index_sequence<Positions...> /*fields*/) {
  return (can_be_blank<Struct, Bases> && ...) &&
         meta::initialized_by<Class, Bases..., placeholder_type<Struct, Positions>...>;
}
template <class Struct, class Class>
  requires(!std::is_default_constructible_v<Class> && std::is_aggregate_v<Class>)
inline constexpr bool can_be_blank<Struct, Class> = detail::takes_placeholders<Struct, Class>(
    meta::bases<Class>{}, placeholder_positions<Struct, Class>{});

template <class Struct, class Positions = adapted_positions<Struct>>
inline constexpr bool has_assignable_fields = false;
template <class Struct, std::size_t... Positions>
inline constexpr bool has_assignable_fields<Struct, std::index_sequence<Positions...>> =
    ((std::is_move_assignable_v<placeholder_type<Struct, Positions>> &&
      std::is_same_v<typename adapted_field<Struct, Positions>::result,
                     adapted_type<Struct, Positions>&>) &&
     ...);

template <class Struct>
concept made_from_blank =
    boost::hana::Struct<Struct>::value && !std::is_default_constructible_v<Struct> &&
    has_assignable_fields<Struct> && can_be_blank<Struct, Struct>;

}  // namespace casty::wire::detail
