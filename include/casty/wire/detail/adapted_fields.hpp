/// @file
/// The fields of a struct that is adapted for Boost.Hana: their accessors, and their places in the
/// struct's memory.
#pragma once

#include <array>
#include <cstddef>
#include <cstring>
#include <string_view>
#include <type_traits>
#include <utility>

#include <boost/hana/accessors.hpp>
#include <boost/hana/at.hpp>
#include <boost/hana/length.hpp>
#include <boost/hana/second.hpp>

#include "casty/meta/type_name.hpp"
#include "casty/wire/detail/overlay.hpp"

// The accessor of Hana's macros. Its header is large, and only programs with an adaptation need it.
namespace boost::hana::struct_detail {
template <class Pointer, Pointer Member>
struct member_ptr;
}  // namespace boost::hana::struct_detail

namespace casty::wire::detail {

template <class Struct>
using adapted_positions = std::make_index_sequence<decltype(boost::hana::length(
    boost::hana::accessors<Struct>()))::value>;

template <class Struct, std::size_t Position>
constexpr auto accessor_at() {
  return boost::hana::second(boost::hana::at_c<Position>(boost::hana::accessors<Struct>()));
}

// A function does not show which class declares its field.
template <class Struct, std::size_t Position,
          class Accessor = decltype(detail::accessor_at<Struct, Position>())>
struct adapted_field {
  static constexpr bool is_member = false;
  using owner = Struct;
  using result = std::invoke_result_t<Accessor, Struct&>;

  static constexpr auto* address(Struct& object) {
    return __builtin_addressof(detail::accessor_at<Struct, Position>()(object));
  }
};
template <class Struct, std::size_t Position, class Field, class Owner, Field Owner::* Member>
struct adapted_field<Struct, Position,
                     boost::hana::struct_detail::member_ptr<Field Owner::*, Member>> {
  static constexpr bool is_member = true;
  using owner = Owner;
  using result = Field&;

  template <class Object>
  static constexpr auto* address(Object& object) noexcept {
    return __builtin_addressof(object.*Member);
  }
};

template <class Struct, std::size_t Position>
using adapted_type = std::remove_cvref_t<typename adapted_field<Struct, Position>::result>;

constexpr bool is_lower(const volatile void* left, const volatile void* right) noexcept {
#if defined(__clang__)  // orders pointers to void only where it folds an expression
  return __builtin_constant_p(left < right) ? left < right : false;
#else
  return left < right;
#endif
}

inline constexpr std::size_t unknown_offset = ~std::size_t{0};

template <class Struct, class Field>
constexpr std::size_t find_offset() {
  overlay<Struct> memory;
  const volatile void* const address = Field::address(memory.value);
  std::size_t first = 0;
  for (std::size_t last = sizeof(Struct) - 1; first < last;) {
    if (const std::size_t middle = (first + last) / 2;
        detail::is_lower(&memory.bytes[middle], address)) {
      first = middle + 1;
    } else {
      last = middle;
    }
  }
  return &memory.bytes[first] == address ? first : unknown_offset;
}

template <class Struct, class Field>
concept in_virtual_base = !std::is_convertible_v<char Field::owner::*, char Struct::*>;

// Unknown within a virtual base class, and if the accessor is not constexpr.
template <class Struct, class Field>
inline constexpr std::size_t offset_of = unknown_offset;
template <class Struct, class Field>
  requires(!std::is_abstract_v<Struct> && !in_virtual_base<Struct, Field> &&
           std::is_lvalue_reference_v<typename Field::result> &&
           requires { typename std::index_sequence<detail::find_offset<Struct, Field>()>; })
inline constexpr std::size_t offset_of<Struct, Field> = detail::find_offset<Struct, Field>();

struct field_place {
  std::size_t offset;
  std::size_t size;
  std::size_t alignment;
  std::size_t initializers;  // a built-in array takes one for each element
  std::string_view owner;    // the name of the class that declares the field
  bool is_member;            // false: the accessor is a function
  bool is_reference;         // false: the accessor returns a copy
  bool has_default;
};

template <class Struct, class Field, class Type = std::remove_cvref_t<typename Field::result>>
inline constexpr field_place place_of{
    offset_of<Struct, Field>,
    sizeof(Type),
    alignof(Type),
    sizeof(Type) / sizeof(std::remove_all_extents_t<Type>),  // NOLINT(bugprone-sizeof-expression)
    meta::detail::pretty<typename Field::owner>(),
    Field::is_member,
    std::is_lvalue_reference_v<typename Field::result>,
    std::is_default_constructible_v<Type>};

// In the order of the adaptation.
template <class Struct, class Positions = adapted_positions<Struct>>
inline constexpr std::array<field_place, 0> places_of = {};
template <class Struct, std::size_t... Positions>
inline constexpr std::array<field_place, sizeof...(Positions)>
    places_of<Struct, std::index_sequence<Positions...>> = {
        place_of<Struct, adapted_field<Struct, Positions>>...};

// The positions of the fields, ordered by their offsets.
template <class Struct>
inline constexpr auto memory_order_of = [] {
  const auto& places = places_of<Struct>;
  std::array<std::size_t, adapted_positions<Struct>::size()> order = {};
  for (std::size_t next = 0; next != order.size(); ++next) {
    std::size_t at = next;
    for (; at > 0 && places[order[at - 1]].offset > places[next].offset; --at) {
      order[at] = order[at - 1];
    }
    order[at] = next;
  }
  return order;
}();

// A field of a packed struct, to which no reference may refer.
template <class Struct, std::size_t Position, class Type = adapted_type<Struct, Position>>
concept misaligned_field =
    adapted_field<Struct, Position>::is_member && std::is_trivially_copyable_v<Type> &&
    std::is_default_constructible_v<Type> && places_of<Struct>[Position].offset != unknown_offset &&
    (alignof(Type) > alignof(Struct) || places_of<Struct>[Position].offset % alignof(Type) != 0);

// Calls `use` with a field, or with an aligned copy that is written back afterwards.
template <std::size_t Position, class Struct, class Use>
constexpr void use_adapted(Struct& object, const Use& use) {
  using plain = std::remove_cv_t<Struct>;
  if constexpr (misaligned_field<plain, Position>) {
    using memory = std::conditional_t<std::is_const_v<Struct>, const void, void>;
    memory* const field = adapted_field<plain, Position>::address(object);
    adapted_type<plain, Position> copy;
    std::memcpy(static_cast<void*>(__builtin_addressof(copy)), field, sizeof(copy));
    if constexpr (std::is_const_v<Struct>) {
      use(std::as_const(copy));
    } else {
      use(copy);
      std::memcpy(field, __builtin_addressof(copy), sizeof(copy));
    }
  } else {
    use(detail::accessor_at<plain, Position>()(object));
  }
}

}  // namespace casty::wire::detail
