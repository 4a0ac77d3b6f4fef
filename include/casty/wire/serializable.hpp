/// @file
/// Checks whether a type can be serialized. If not, the compile error names the responsible field.
///
/// Includes cereal.
#pragma once

#include <type_traits>

#include "casty/wire/archive.hpp"
#include "casty/wire/detail/shapes.hpp"
#include "casty/wire/members.hpp"
#include "casty/wire/schema.hpp"

namespace casty {

/// The position of a field in its struct, from 1.
template <unsigned Position>
struct field;

/// Takes the place of the field type in an error. The struct has a base class, so its fields cannot
/// be listed. Make the base a field, or write serialization functions for cereal.
struct base_class;
/// Takes the place of the field type in an error. Built-in arrays are not supported; use
/// `std::array`.
struct built_in_array;

/// Diagnostic for a `Type` that cannot be serialized. The field at this position is, or contains, a
/// `FieldType` for one of these reasons:
///
/// - It is neither a number, an enum with a fixed type (`enum class`, `enum e : int`), an
///   aggregate, a container of these, nor a type with a `casty::stored_as`, or with serialization
///   functions for cereal.
/// - It is a container whose elements take no bytes.
/// - It is stored or sent to other nodes, but its name depends on the compiler, as the name of a
///   template does. Set a name in `casty::schema`.
/// - It is a time point of another clock than `std::chrono::system_clock`.
// diagnostic
template <class Type, class Place, class FieldType>
struct cannot_be_serialized;

/// Diagnostic for a field whose type has no default constructor. A value is decoded into a
/// default-constructed one, so add that constructor, or a `casty::stored_as`.
// diagnostic
template <class Type, class Place, class FieldType>
struct field_needs_a_default_constructor;

namespace wire::detail {

// Maximum number of fields that Boost.PFR supports.
inline constexpr unsigned fields_max = 100;

struct no_flaw {};
template <class Owner, unsigned Position, class Type>
struct flaw_at {};
template <class Owner, unsigned Position, class Type>
struct no_default_at {};

// Other enums have a compiler-defined size, and most received values would be undefined behavior.
template <class Type>
concept fixed_enum = std::is_enum_v<Type> && portable_number<std::underlying_type_t<Type>> &&
                     requires { Type{std::underlying_type_t<Type>{}}; };

template <class Type, class... Among>
inline constexpr bool is_among = (std::is_same_v<Type, Among> || ...);

// A type that has no flaw, and cannot contain itself. It is not examined again for each struct
// around it.
template <class Type>
inline constexpr bool is_plain =
    portable_number<Type> || fixed_enum<Type> || std::is_same_v<Type, std::string>;

// The destination of the bytes. Refs can be sent to other nodes, but not kept in a store.
struct to_store {
  static constexpr bool takes_addresses = false;
};
struct to_node {
  static constexpr bool takes_addresses = true;
};

template <class To, class Type, class Owner, unsigned Position, class... Above>
consteval auto flaw_of();

// Checks the parts of one field. Errors name the field.
template <class To, class Owner, unsigned Position, class... Above, class First, class... Rest>
consteval auto flaw_of_parts(meta::type_list<First, Rest...>) {
  constexpr auto flaw = detail::flaw_of<To, std::remove_cv_t<First>, Owner, Position, Above...>();
  if constexpr (!std::is_same_v<std::remove_cv_t<decltype(flaw)>, no_flaw> ||
                sizeof...(Rest) == 0) {
    return flaw;
  } else {
    return detail::flaw_of_parts<To, Owner, Position, Above...>(meta::type_list<Rest...>{});
  }
}
template <class To, class Owner, unsigned Position, class... Above>
consteval no_flaw flaw_of_parts(meta::type_list<>) {
  return {};
}

template <class To, class Owner, unsigned Position, class... Above, class First, class... Rest>
consteval auto flaw_of_fields(meta::type_list<First, Rest...>) {
  if constexpr ((is_plain<First> && ... && is_plain<Rest>)) {
    return no_flaw{};
  } else if constexpr (is_plain<First>) {
    return detail::flaw_of_fields<To, Owner, Position + 1, Above...>(meta::type_list<Rest...>{});
  } else if constexpr (constexpr auto flaw =
                           detail::flaw_of<To, First, Owner, Position, Above...>();
                       !std::is_same_v<std::remove_cv_t<decltype(flaw)>, no_flaw> ||
                       sizeof...(Rest) == 0) {
    return flaw;
  } else {
    return detail::flaw_of_fields<To, Owner, Position + 1, Above...>(meta::type_list<Rest...>{});
  }
}
template <class To, class Owner, unsigned Position, class... Above>
consteval no_flaw flaw_of_fields(meta::type_list<>) {
  return {};
}

// Checks all messages of a ref, because the receiver of the ref can send any of them.
template <class To, class Ref, class Owner, unsigned Position, class... Above, class... Messages>
consteval auto flaw_of_messages(meta::type_list<Messages...>) {
  return detail::flaw_of_parts<To, Owner, Position, Above..., Ref>(meta::type_list<Messages...>{});
}

// True if a value can be decoded: into a default-constructed object, or from all its fields at
// once.
template <class Type>
inline constexpr bool can_be_made = std::is_default_constructible_v<Type> || is_address<Type> ||
                                    converted<Type> ||
                                    (derived_layout<Type> && !adapted_for_hana<Type>);
template <class Part, class Allocator>
inline constexpr bool can_be_made<std::vector<Part, Allocator>> = can_be_made<Part>;
template <class Part>
inline constexpr bool can_be_made<std::optional<Part>> = can_be_made<Part>;
// Types that are decoded into a default-constructed object need default-constructible parts.
template <class Type>
inline constexpr bool makes_its_parts = false;
template <class Part, class Allocator>
inline constexpr bool makes_its_parts<std::vector<Part, Allocator>> = can_be_made<Part>;
template <class Part>
inline constexpr bool makes_its_parts<std::optional<Part>> = can_be_made<Part>;
template <class Reply>
inline constexpr bool makes_its_parts<reply_to<Reply>> = true;
template <class Type>
inline constexpr bool has_empty_parts = true;
template <class... Parts>
inline constexpr bool has_empty_parts<meta::type_list<Parts...>> =
    (std::is_default_constructible_v<std::remove_cv_t<Parts>> && ...);

// These containers make any part that a journal can store.
template <class Type>
concept makes_stored_parts = shape<Type>::keyword != "array" && shape<Type>::keyword != "pointer";
// A journal refuses a const field or a reference, because a state is assigned.
template <class To, class Type>
concept is_made_for = can_be_made<Type> && (To::takes_addresses || std::is_move_assignable_v<Type>);

// Checks an aggregate for the reasons why its fields cannot be bound.
template <class Type, class Owner, unsigned Position>
consteval auto flaw_of_shape() {
  if constexpr ((meta::initializer_count<Type>) > fields_max) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (meta::has_base_class<Type>) {
    return flaw_at<Type, 1, base_class>{};
  } else if constexpr (meta::array_position<Type> != meta::initializer_count<Type>) {
    return flaw_at<Type, meta::array_position<Type> + 1, built_in_array>{};
  } else {
    return no_flaw{};
  }
}
template <class Type>
inline constexpr bool has_odd_shape = false;
template <derived_layout Type>
  requires(!adapted_for_hana<Type>)
inline constexpr bool has_odd_shape<Type> =
    !std::is_same_v<decltype(detail::flaw_of_shape<Type, Type, 0>()), no_flaw>;

// An aggregate lacks its default constructor because of a field.
template <class To, class Type, class Owner, unsigned Position, class... Above>
consteval auto flaw_without_default() {
  if constexpr (derived_layout<Type> && !adapted_for_hana<Type> && !has_odd_shape<Type>) {
    using of_field = decltype(detail::flaw_of_fields<To, Type, 1, Above..., Type>(members<Type>{}));
    return std::conditional_t<std::is_same_v<of_field, no_flaw>, flaw_at<Owner, Position, Type>,
                              of_field>{};
  } else {
    return no_default_at<Owner, Position, Type>{};
  }
}

template <class To, class Type, class Owner, unsigned Position, class... Above>
consteval auto flaw_of() {
  if constexpr (portable_number<Type> || fixed_enum<Type> || is_among<Type, Above...>) {
    return no_flaw{};
  } else if constexpr (converted<Type>) {
    return detail::flaw_of<To, stored_form<Type>, Owner, Position, Above...>();
  } else if constexpr (counted<Type> && all_take_no_byte<typename shape<Type>::parts>) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (is_address<Type> && !To::takes_addresses) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (requires { typename shape<Type>::protocol; }) {
    return detail::flaw_of_messages<To, Type, Owner, Position, Above...>(
        messages_of<typename shape<Type>::protocol>{});
  } else if constexpr (shaped<Type> && !makes_its_parts<Type> &&
                       !has_empty_parts<typename shape<Type>::parts>) {
    using parts = typename shape<Type>::parts;
    using in_store =
        decltype(detail::flaw_of_parts<to_store, Owner, Position, Above..., Type>(parts{}));
    if constexpr (makes_stored_parts<Type> && std::is_same_v<in_store, no_flaw>) {
      return detail::flaw_of_parts<To, Owner, Position, Above..., Type>(parts{});
    } else {
      return flaw_at<Owner, Position, Type>{};
    }
  } else if constexpr (shaped<Type>) {
    return detail::flaw_of_parts<To, Owner, Position, Above..., Type>(
        typename shape<Type>::parts{});
  } else if constexpr (std::is_pointer_v<Type> || std::is_array_v<Type> || std::is_enum_v<Type>) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (!std::is_default_constructible_v<Type> && !is_made_for<To, Type>) {
    return detail::flaw_without_default<To, Type, Owner, Position, Above...>();
  } else if constexpr (To::takes_addresses && !has_a_name<Type>) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (has_odd_shape<Type>) {
    return detail::flaw_of_shape<Type, Owner, Position>();
  } else if constexpr (derived_layout<Type>) {
    return detail::flaw_of_fields<To, Type, 1, Above..., Type>(members<Type>{});
  } else if constexpr (known_to_cereal<Type>) {
    return no_flaw{};
  } else {
    return flaw_at<Owner, Position, Type>{};
  }
}

template <class Owner, unsigned Position, class Type>
cannot_be_serialized<Owner, field<Position>, Type> explain(flaw_at<Owner, Position, Type>);
template <class Owner, unsigned Position, class Type>
field_needs_a_default_constructor<Owner, field<Position>, Type> explain(
    no_default_at<Owner, Position, Type>);

template <class Type, class To = to_store>
using flaw = decltype(detail::flaw_of<To, Type, Type, 0>());

}  // namespace wire::detail

namespace wire {

/// A type that can be encoded and decoded:
///
/// - numbers (except `long double` and `wchar_t`), enums with a fixed type, and strings
/// - containers, `std::optional`, `std::variant`, tuples, durations and `std::unique_ptr`
/// - time points of `std::chrono::system_clock`, and calendar types such as `year_month_day`
/// - aggregates, and structs adapted for Boost.Hana, of these types
/// - classes with a `casty::stored_as`, and types with serialization functions for cereal
template <class Type>
concept serializable = std::is_same_v<detail::flaw<Type>, detail::no_flaw>;

/// A type that can be sent to another node. In addition to `serializable` types, it may contain
/// `actor_ref` and `reply_to`, if their messages and replies can be sent. Aggregates that contain
/// them need no default constructor. They may be elements of `std::vector` and `std::optional`, but
/// not of other containers.
template <class Type>
concept sendable = std::is_same_v<detail::flaw<Type, detail::to_node>, detail::no_flaw>;

namespace detail {

// A value is stored with its schema, so each struct in it needs a name, as in a message.
template <class Type>
using stored_flaw = flaw<Type, std::conditional_t<serializable<Type>, to_node, to_store>>;
template <class Type>
concept storable = serializable<Type> && sendable<Type>;

}  // namespace detail

}  // namespace wire

}  // namespace casty
