/// @file
/// Checks whether a type can be serialized. If not, the compile error names the responsible field.
///
/// Includes cereal.
#pragma once

#include <type_traits>

#include "casty/wire/archive.hpp"
#include "casty/wire/detail/aggregate_flaws.hpp"
#include "casty/wire/detail/blank_struct.hpp"
#include "casty/wire/detail/shapes.hpp"
#include "casty/wire/diagnostics.hpp"  // IWYU pragma: export
#include "casty/wire/members.hpp"
#include "casty/wire/schema.hpp"

namespace boost::serialization {
template <class Value>
class nvp;
}  // namespace boost::serialization

namespace casty {

namespace wire::detail {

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
  static constexpr bool is_read = true;
};
struct to_node {
  static constexpr bool takes_addresses = true;
  static constexpr bool is_read = true;
};
// The bytes of `encode` and `to_json` need not be read as the same type.
template <class To>
struct only_written : To {
  static constexpr bool is_read = false;
};

template <class To, class Type, class Owner, unsigned Position, class... Above>
consteval auto flaw_of();

template <class... Flaws>
consteval auto first_flaw_among() {
  constexpr unsigned first = meta::first_true<!__is_same(Flaws, no_flaw)...>();
  return meta::at<meta::type_list<Flaws..., no_flaw>, first>{};
}

// Checks the parts of one field. Errors name the field.
template <class To, class Owner, unsigned Position, class... Above, class... Parts>
consteval auto flaw_of_parts(meta::type_list<Parts...>) {
  return detail::first_flaw_among<
      decltype(detail::flaw_of<To, std::remove_cv_t<Parts>, Owner, Position, Above...>())...>();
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
template <class To, class Ref, class Owner, unsigned Position, class... Above>
consteval auto flaw_of_ref() {
  using accepted = typename shape<Ref>::protocol;
  if constexpr (!requires { sizeof(accepted); }) {
    static_assert(!casty::detail::match_declared<accepted, Owner>());  // gives a warning
    return flaw_at<Owner, Position, Ref>{};
  } else if constexpr (marked_local<accepted>) {
    return flaw_at<Owner, Position, marked_as_local<accepted>>{};
  } else {
    return detail::flaw_of_parts<To, Owner, Position, Above..., Ref>(messages_of<accepted>{});
  }
}

template <class Type>
concept visible_aggregate = derived_layout<Type> && std::is_aggregate_v<Type>;

// True if a value can be decoded: into a default-constructed object, or from all its fields at
// once.
template <class Type>
inline constexpr bool can_be_made = std::is_default_constructible_v<Type> || is_address<Type> ||
                                    converted<Type> || visible_aggregate<Type>;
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
// They also make parts with refs, if they can assign them. Keys are excluded: if two refs
// became equal at the receiver, an element would be dropped.
template <class Parts>
inline constexpr bool are_assignable = false;
template <class... Parts>
inline constexpr bool are_assignable<meta::type_list<Parts...>> =
    (std::is_move_assignable_v<Parts> && ...);
template <class Type, class... Above>
concept makes_parts_with_refs =
    are_assignable<typename shape<Type>::parts> &&
    (!requires { typename Type::key_type; } ||
     std::is_same_v<no_flaw, decltype(detail::flaw_of<to_store, typename Type::key_type, Type, 0,
                                                      Above..., Type>())>);
// A journal refuses a const field or a reference, because a state is assigned.
template <class To, class Type>
concept is_made_for = can_be_made<Type> && (To::takes_addresses || std::is_move_assignable_v<Type>);

template <class Parts>
inline constexpr bool has_constant_part = false;
template <class... Parts>
inline constexpr bool has_constant_part<meta::type_list<Parts...>> = (holds_constant<Parts> || ...);

template <class Parts>
inline constexpr bool has_array_part = false;
template <class... Parts>
inline constexpr bool has_array_part<meta::type_list<Parts...>> = (std::is_array_v<Parts> || ...);

// The `serialize` of a number of Boost.Multiprecision is for Boost.Serialization. It compiles with
// cereal only if the program has added a function for `nvp`.
template <class Type>
concept needs_boost_archive =
    requires { typename Type::backend_type; } &&
    meta::detail::pretty<Type>().starts_with("boost::multiprecision::") &&
    !cereal::traits::is_specialized<Type, output_archive>::value &&
    !cereal::traits::is_output_serializable<boost::serialization::nvp<typename Type::backend_type>,
                                            output_archive>::value;

// A struct whose fields are found by counting and binding them.
template <class Type>
concept plain_aggregate = derived_layout<Type> && !adapted_for_hana<Type>;

// True if the fields of such a struct cannot be bound.
template <class Type>
inline constexpr bool has_odd_shape = false;
template <plain_aggregate Type>
inline constexpr bool has_odd_shape<Type> =
    !std::is_same_v<decltype(detail::flaw_of_shape<Type>()), no_flaw>;

// The flaw of a struct, as that of the field which contains the struct.
template <class Owner, unsigned Position, class Flaw>
struct seen_from {
  using type = Flaw;
};
template <class Owner, unsigned Position, template <class, class, class> class Diagnostic,
          class Inner, unsigned Place, class Type>
  requires(Position != 0)
struct seen_from<Owner, Position, found_flaw<Diagnostic, Inner, Place, Type>> {
  using type = found_flaw<Diagnostic, Owner, Position,
                          std::conditional_t<Place == 0, Type, nested<Inner, field<Place>, Type>>>;
};

template <class Result>
concept assignable_result = std::is_lvalue_reference_v<Result> &&
                            !holds_constant<std::remove_reference_t<Result>> &&
                            !std::is_volatile_v<std::remove_reference_t<Result>>;

template <class To, class Struct, class... Above, std::size_t... Positions>
consteval auto flaw_of_adapted(std::index_sequence<Positions...> /*all*/) {
  constexpr unsigned at =
      first_position<!assignable_result<typename adapted_field<Struct, Positions>::result>...>;
  if constexpr (To::is_read && at != 0) {
    using culprit = adapted_field<Struct, at - 1>;
    using result = typename culprit::result;
    return std::conditional_t<
        culprit::is_member,
        found_flaw<field_cannot_be_assigned, Struct, at, std::remove_reference_t<result>>,
        found_flaw<accessor_is_read_only, Struct, at, result>>{};
  } else if constexpr (constexpr auto found =
                           detail::flaw_of_fields<To, Struct, 1, Above..., Struct>(
                               members<Struct>{});
                       !std::is_same_v<decltype(found), const no_flaw> ||
                       std::is_default_constructible_v<Struct>) {
    return found;
  } else if constexpr (made_from_blank<Struct> && is_made_for<To, Struct>) {
    return no_flaw{};
  } else {
    return found_flaw<field_needs_a_default_constructor, Struct, 0, Struct>{};
  }
}

template <class To, class Struct, class... Above>
consteval auto flaw_of_struct() {
  constexpr bool has_default = std::is_default_constructible_v<Struct>;
  constexpr bool takes_constants = !To::is_read || (To::takes_addresses && !has_default);
  if constexpr (adapted_for_hana<Struct>) {
    return detail::flaw_of_adapted<To, Struct, Above...>(adapted_positions<Struct>{});
  } else if constexpr (constexpr auto found = detail::flaw_of_aggregate<Struct, takes_constants>();
                       !std::is_same_v<decltype(found), const no_flaw>) {
    return found;
  } else {
    using of_field =
        decltype(detail::flaw_of_fields<To, Struct, 1, Above..., Struct>(members<Struct>{}));
    if constexpr (std::is_same_v<of_field, no_flaw> && !has_default && !is_made_for<To, Struct>) {
      return flaw_at<Struct, 0, Struct>{};
    } else {
      return of_field{};
    }
  }
}

template <class To, class Type, class Owner, unsigned Position, class... Above>
consteval auto flaw_of_shaped() {
  using parts = typename shape<Type>::parts;
  if constexpr ((counted<Type> && all_take_no_byte<parts>) ||
                (has_array_part<parts> && shape<Type>::keyword != "array") ||
                (is_address<Type> && !To::takes_addresses)) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (requires { typename shape<Type>::protocol; }) {
    return detail::flaw_of_ref<To, Type, Owner, Position, Above...>();
  } else if constexpr (To::is_read && has_constant_part<parts> && has_empty_parts<parts> &&
                       shape<Type>::keyword != "pointer") {
    return found_flaw<field_cannot_be_assigned, Owner, Position, Type>{};
  } else if constexpr (!makes_its_parts<Type> && !has_empty_parts<parts>) {
    using in_store =
        decltype(detail::flaw_of_parts<to_store, Owner, Position, Above..., Type>(parts{}));
    if constexpr (makes_stored_parts<Type> &&
                  (std::is_same_v<in_store, no_flaw> || makes_parts_with_refs<Type, Above...>)) {
      return detail::flaw_of_parts<To, Owner, Position, Above..., Type>(parts{});
    } else {
      using of_part = decltype(detail::flaw_of_parts<To, Owner, Position, Above..., Type>(parts{}));
      return std::conditional_t<std::is_same_v<of_part, no_flaw>, flaw_at<Owner, Position, Type>,
                                of_part>{};
    }
  } else {
    return detail::flaw_of_parts<To, Owner, Position, Above..., Type>(parts{});
  }
}

template <class To, class Type, class Owner, unsigned Position, class... Above>
consteval auto flaw_of() {
  if constexpr (portable_number<Type> || fixed_enum<Type> || is_among<Type, Above...>) {
    return no_flaw{};
  } else if constexpr (marked_local<Type>) {
    return flaw_at<Owner, Position, marked_as_local<Type>>{};
  } else if constexpr (converted<Type>) {
    if constexpr (std::is_array_v<stored_form<Type>>) {
      return flaw_at<Owner, Position, stored_form<Type>>{};
    } else {
      return detail::flaw_of<To, stored_form<Type>, Owner, Position, Above...>();
    }
  } else if constexpr (shaped<Type>) {
    return detail::flaw_of_shaped<To, Type, Owner, Position, Above...>();
  } else if constexpr (std::is_pointer_v<Type> || std::is_array_v<Type> || std::is_enum_v<Type>) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (!std::is_default_constructible_v<Type> && !visible_aggregate<Type>) {
    return found_flaw<field_needs_a_default_constructor, Owner, Position, Type>{};
  } else if constexpr (To::takes_addresses && !has_a_name<Type>) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (derived_layout<Type>) {
    using of_struct = decltype(detail::flaw_of_struct<To, Type, Above...>());
    return typename seen_from<Owner, Position, of_struct>::type{};
  } else if constexpr (!known_to_cereal<Type> || needs_boost_archive<Type>) {
    return flaw_at<Owner, Position, Type>{};
  } else if constexpr (To::is_read && !readable_by_cereal<Type>) {
    return flaw_at<Owner, Position, without_load_function<Type>>{};
  } else {
    return no_flaw{};
  }
}

template <class Type, class To = to_store>
using flaw = decltype(detail::flaw_of<To, Type, Type, 0>());

}  // namespace wire::detail

namespace wire {

/// A type that can be encoded and decoded:
///
/// - numbers (except `long double` and `wchar_t`), enums with a fixed type, and strings
/// - containers, `std::optional`, `std::variant`, tuples, durations and `std::unique_ptr`
/// - time points of `std::chrono::system_clock`, and calendar types such as `year_month_day`
/// - aggregates of these types
/// - structs adapted for Boost.Hana, which may also have base classes and built-in arrays
/// - classes with a `casty::stored_as`, and types with serialization functions for cereal
template <class Type>
concept serializable = std::is_same_v<detail::flaw<Type>, detail::no_flaw>;

/// A type that can be sent to another node. In addition to `serializable` types, it may contain
/// `actor_ref` and `reply_to`, if their messages and replies can be sent. Aggregates that contain
/// them need no default constructor. They may be elements of containers, but not keys, and not in
/// an array or a `std::unique_ptr`.
template <class Type>
concept sendable = std::is_same_v<detail::flaw<Type, detail::to_node>, detail::no_flaw>;

namespace detail {

// A value is stored with its schema, so each struct in it needs a name, as in a message.
template <class Type>
using stored_flaw = flaw<Type, std::conditional_t<serializable<Type>, to_node, to_store>>;
// `sendable` is first, because it refuses a `shared_ptr` to an incomplete class without an error.
template <class Type>
concept storable = sendable<Type> && serializable<Type>;

// These also accept constant fields, and classes that only have a `save`.
template <class Type>
concept writable =
    serializable<Type> || std::is_same_v<flaw<Type, only_written<to_store>>, no_flaw>;
template <class Type>
concept describable = sendable<Type> || std::is_same_v<flaw<Type, only_written<to_node>>, no_flaw>;

}  // namespace detail

}  // namespace wire

}  // namespace casty
