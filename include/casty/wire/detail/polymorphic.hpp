/// @file
/// Binds the classes of `CEREAL_REGISTER_TYPE` to casty's archives.
///
/// `CEREAL_REGISTER_ARCHIVE` would compile every registered class for these archives, also a class
/// that works only with another archive. So a class is bound only if the same source file lets
/// casty serialize a pointer to one of its bases. The compiler may instantiate the registration and
/// the pointer in either order. Therefore each is added to a list, and compared with the other
/// list.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

#include <cereal/types/polymorphic.hpp>

#include "casty/wire/detail/inherited_functions.hpp"
#include "casty/wire/diagnostics.hpp"
#include "casty/wire/probing.hpp"
#include "casty/wire/schema.hpp"

// g++ warns about the friend of `slot`, which is not a template on purpose. A precompiled header
// would lose a pragma for that one warning.
#if defined(__GNUC__) && !defined(__clang__) && __INCLUDE_LEVEL__ > 0
#pragma GCC system_header
#endif

namespace casty::wire::detail::polymorphic {

struct registered_classes;
struct serialized_bases;

// An entry of a list that grows during compilation. Instantiating `filled_slot` defines the friend,
// whose result then has the type of the entry. No code is generated for either class.
template <class List, std::size_t Position>
struct slot {
  friend auto type_in_slot(slot, const void* /*caller*/);
};
template <class List, std::size_t Position, class Type>
struct filled_slot {
  friend auto type_in_slot(slot<List, Position>, const void* /*caller*/) {
    return std::type_identity<Type>{};
  }
};
template <class List, std::size_t Position>
using entry = typename decltype(type_in_slot(slot<List, Position>{}, nullptr))::type;

// A binary search for the first empty slot. The compiler caches the result for each `Caller`.
template <class List, class Caller, std::size_t Filled = 0, std::size_t Step = 1U << 14U>
consteval std::size_t list_length() {
  if constexpr (Step == 0) {
    return Filled;
  } else if constexpr (requires(Caller* caller) {
                         type_in_slot(slot<List, Filled + Step - 1>{}, caller);
                       }) {
    return polymorphic::list_length<List, Caller, Filled + Step, Step / 2>();
  } else {
    return polymorphic::list_length<List, Caller, Filled, Step / 2>();
  }
}

// No field names a registered class, so guesses.hpp does not reach it. The compiler instantiates
// this function at the end of the file, after all functions for the class.
template <class Derived>
void check_registered() {
  if constexpr (requires {
                  requires !marked_lossless<Derived> && !converted<Derived> &&
                               known_to_cereal<Derived> && inherits_its_functions<Derived>;
                }) {
    only_the_base_is_serialized<Derived, field<0>, Derived>::see();
  }
}

// Always true. Instantiating these classes of cereal binds `Derived` when the program starts.
template <class Base, class Derived>
inline constexpr bool bind_if_derived = true;
template <class Base, class Derived>
  requires std::is_base_of_v<Base, Derived>
inline constexpr bool bind_if_derived<Base, Derived> =
    ((void)&check_registered<Derived>, true) &&
    std::is_empty_v<cereal::detail::polymorphic_serialization_support<output_archive, Derived>> &&
    std::is_empty_v<cereal::detail::polymorphic_serialization_support<input_archive, Derived>>;

template <class Type, class Others, std::size_t Position>
inline constexpr bool bind_entry = bind_if_derived<Type, entry<Others, Position>>;
template <class Type, std::size_t Position>
inline constexpr bool bind_entry<Type, serialized_bases, Position> =
    bind_if_derived<entry<serialized_bases, Position>, Type>;

template <class Type, class Others, class Positions>
struct bind_entries;
template <class Type, class Others, std::size_t... Positions>
struct bind_entries<Type, Others, std::index_sequence<Positions...>>
    : std::integer_sequence<bool, bind_entry<Type, Others, Positions>...> {};

// Instantiating this class adds `Type` to `List`, and pairs it with each entry of `Others`.
template <class Type, class List, class Others>
struct listed
    : filled_slot<List, polymorphic::list_length<List, listed<Type, List, Others>>(), Type>,
      bind_entries<Type, Others,
                   std::make_index_sequence<
                       polymorphic::list_length<Others, listed<Type, List, Others>>()>> {
  static constexpr bool is_listed = true;
};

template <class Base>
using serialized_base = listed<Base, serialized_bases, registered_classes>;
template <class Derived>
using registered_class = listed<Derived, registered_classes, serialized_bases>;

}  // namespace casty::wire::detail::polymorphic

namespace cereal::detail {

// `CEREAL_REGISTER_TYPE` considers this overload, and so instantiates its result. It is never
// chosen.
template <class Derived, class Tag>
std::enable_if_t<!casty::wire::detail::polymorphic::registered_class<Derived>::is_listed>
instantiate_polymorphic_binding(Derived*, casty::wire::detail::polymorphic::registered_classes*,
                                Tag, adl_tag);

}  // namespace cereal::detail
