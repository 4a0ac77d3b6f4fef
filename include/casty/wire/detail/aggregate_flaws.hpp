/// @file
/// Finds the reason why the fields of an aggregate cannot be listed, or cannot be read.
///
/// A structured binding that fails is a compile error that no trait can catch. So each reason is
/// excluded by trial initializations before the fields are bound.
#pragma once

#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/meta/fields.hpp"
#include "casty/meta/type_name.hpp"
#include "casty/meta/type_note.hpp"
#include "casty/wire/diagnostics.hpp"

namespace casty::wire::detail {

struct no_flaw {};
template <template <class, class, class> class Diagnostic, class Owner, unsigned Position,
          class Type>
struct found_flaw {};

template <class Owner, unsigned Position, class Type>
using flaw_at = found_flaw<cannot_be_serialized, Owner, Position, Type>;

template <template <class, class, class> class Diagnostic, class Owner, unsigned Position,
          class Type>
Diagnostic<Owner, field<Position>, Type> explain(found_flaw<Diagnostic, Owner, Position, Type>);

// The position of the first value that is true, from 1. The result is 0 if there is none.
template <bool... Values>
inline constexpr unsigned first_position =
    (meta::first_true<Values...>() + 1) % (sizeof...(Values) + 1);

// g++ spells the name "<unnamed union>", and clang "(anonymous union at FILE)".
template <class Type>
concept unnamed_union = __is_union(Type) && (meta::type_name<Type>.starts_with('<') ||
                                             meta::type_name<Type>.starts_with('('));

// g++ spells an anonymous struct like the type of `struct { int x; } point;`. An adaptation shows
// the difference, because it can list only the latter: `Listed` has the types of its fields.
// Without one, only the special members differ. g++ 12 gives an anonymous struct none. g++ 14 gives
// it a copy constructor that takes no constant, except in a template, where the compiler itself
// then reports the struct.
template <class Type, class Listed>
inline constexpr bool lacks_field_name =
    !requires(Type& value) { value.~Type(); } ||
    (__is_trivially_constructible(Type, Type&) && !__is_trivially_constructible(Type, const Type&));
template <class Type, class... Listed>
inline constexpr bool lacks_field_name<Type, meta::type_list<Listed...>> =
    !(std::is_same_v<std::remove_cv_t<Type>, std::remove_all_extents_t<Listed>> || ...);

template <class Type, class Listed = void>
concept nameless_struct = __is_class(Type) && requires { sizeof(Type); } && __is_aggregate(Type) &&
#if defined(__clang__)
                          meta::type_name<Type>.starts_with("(anonymous");
#else
                          meta::type_name<Type>.starts_with('<') && lacks_field_name<Type, Listed>;
#endif

template <class Note, class Member>
consteval auto note_anonymous() {
  if constexpr (!meta::detail::has_note<Note, Member>) {
    using kind = std::conditional_t<__is_union(Member), anonymous_union, anonymous_struct>;
    (void)meta::detail::write_type_note<Note, kind>{};
  }
}
template <class Note, class Field, class Listed>
concept is_noted_if_anonymous = (!unnamed_union<Field> && !nameless_struct<Field, Listed>) ||
                                requires { detail::note_anonymous<Note, Field>(); };

// Initializes every field, and writes the `Note` for an anonymous union or struct. A value that
// refuses the union would not show it, because clang then initializes the union's first member.
template <class Note, class Listed>
struct anonymous_finder {
  template <class Field>
    requires is_noted_if_anonymous<Note, Field, Listed>
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }
};
template <class Aggregate, unsigned Count, class Listed = void>
using anonymous_note = meta::detail::type_note<anonymous_finder<Aggregate, Listed>, Count>;

// The position of the first anonymous member among the first `Count` fields, from 1; or 0.
template <class Aggregate, class Values, class Listed = void, unsigned Count = Values::count,
          unsigned... Positions>
consteval unsigned find_anonymous(std::integer_sequence<unsigned, Positions...> /*all*/) {
  using note = anonymous_note<Aggregate, Count, Listed>;
  using tried = std::bool_constant<meta::detail::fits_into<
      Aggregate, std::conditional_t<
                     (Positions < Count) &&
                         __is_same(typename Values::template at<Positions>, meta::any_value),
                     anonymous_finder<note, Listed>, typename Values::template at<Positions>>...>>;
  if constexpr (meta::detail::has_note<note, tried>) {
    const unsigned earlier = detail::find_anonymous<Aggregate, Values, Listed, Count - 1>(
        std::integer_sequence<unsigned, Positions...>{});
    return earlier != 0 ? earlier : Count;
  } else {
    return 0;
  }
}

// Also initializes a reference to a variable.
struct any_value_or_variable : meta::any_value {
  template <class Field>
  operator Field&() const& noexcept {
    __builtin_unreachable();
  }
};

// With a `std::tuple_size`, a structured binding calls `get` instead of naming the fields.
template <class Result>
concept variable = std::is_lvalue_reference_v<Result>;
template <class Aggregate, std::size_t Position>
concept gets_variable = requires(Aggregate& whole) {
  { whole.template get<Position>() } -> variable;
} || requires(Aggregate& whole) {
  { get<Position>(whole) } -> variable;
};
template <class Aggregate, class Positions>
inline constexpr bool hides_fields = false;
template <class Aggregate, unsigned... Positions>
  requires requires { std::tuple_size<Aggregate>::value; }
inline constexpr bool hides_fields<Aggregate, std::integer_sequence<unsigned, Positions...>> =
    std::tuple_size_v<Aggregate> != sizeof...(Positions) ||
    !(gets_variable<Aggregate, Positions> && ...);

template <class Aggregate, class Values>
consteval auto flaw_of_values() {
  using positions = std::make_integer_sequence<unsigned, Values::count>;
  if constexpr (meta::detail::begins_with_base<Aggregate, Values>()) {
    return flaw_at<Aggregate, 1, base_class>{};
  } else if constexpr (constexpr unsigned array = meta::detail::find_array<Aggregate, Values>();
                       array != Values::count) {
    return flaw_at<Aggregate, array + 1, built_in_array>{};
  } else if constexpr (Values::count > meta::detail::fields_max ||
                       (Values::count == 0 && !std::is_empty_v<Aggregate>) ||
                       hides_fields<Aggregate, positions>) {
    return flaw_at<Aggregate, 0, unknown_fields_of<Aggregate>>{};
  } else if constexpr (constexpr unsigned at =
                           detail::find_anonymous<Aggregate, Values>(positions{});
                       at != 0) {
    using kind = typename decltype(noted_type(anonymous_note<Aggregate, at>{}))::type;
    return flaw_at<Aggregate, at, kind>{};
  } else {
    return no_flaw{};
  }
}

template <class Field>
concept holds_constant = std::is_const_v<Field> && !std::is_empty_v<Field>;

// The first reference among the declared types, or also the first constant.
template <class Aggregate, bool TakesConstants, class... Fields>
consteval auto flaw_of_declarations(meta::type_list<Fields...> /*declared*/) {
  constexpr unsigned at = first_position<(std::is_reference_v<Fields> ||
                                          (!TakesConstants && holds_constant<Fields>))...>;
  constexpr unsigned volatile_at = first_position<std::is_volatile_v<Fields>...>;
  if constexpr (at != 0) {
    return found_flaw<field_cannot_be_assigned, Aggregate, at,
                      meta::at<meta::type_list<Fields...>, at - 1>>{};
  } else if constexpr (volatile_at != 0 && !TakesConstants) {
    return flaw_at<Aggregate, volatile_at, meta::at<meta::type_list<Fields...>, volatile_at - 1>>{};
  } else if constexpr ((std::is_array_v<Fields> || ...)) {  // with a single element
    return flaw_at<Aggregate, first_position<std::is_array_v<Fields>...>, built_in_array>{};
  } else {
    return no_flaw{};
  }
}

// For an aggregate that no number of values initializes. Braces in the place of its large array do.
// Each trial takes time, so the search covers only `Few` fields before and after the array.
template <class Aggregate, class Values, unsigned... Few>
consteval unsigned find_large_array(std::integer_sequence<unsigned, Few...> /*few*/) {
  using counts = std::integer_sequence<unsigned, Few...>;
  return first_position<meta::detail::is_array_at<Aggregate, Values, Few>(counts{})...>;
}

// The count has failed or ended early. The reason is a reference to a variable, or the size.
template <class Aggregate>
consteval auto flaw_of_uncounted() {
  using values = decltype(meta::detail::list_initializers<Aggregate, any_value_or_variable>());
  using unknown = flaw_at<Aggregate, 0, unknown_fields_of<Aggregate>>;
  if constexpr (values::count == meta::uncountable &&
                !meta::detail::takes_values<
                    Aggregate, std::make_integer_sequence<unsigned, meta::uncountable>>) {
    constexpr unsigned at =
        detail::find_large_array<Aggregate, values>(std::make_integer_sequence<unsigned, 16>{});
    return std::conditional_t<at == 0, unknown, flaw_at<Aggregate, at, built_in_array>>{};
  } else if constexpr (constexpr auto found = detail::flaw_of_values<Aggregate, values>();
                       !std::is_same_v<decltype(found), const no_flaw>) {
    return found;
  } else {
    using fields =
        meta::detail::declarations_of<Aggregate, meta::detail::all_by_reference, values::count>;
    using reference =
        decltype(detail::flaw_of_declarations<Aggregate, true>(typename fields::declared{}));
    return std::conditional_t<std::is_same_v<reference, no_flaw>, unknown, reference>{};
  }
}

template <class Aggregate, class Positions>
inline constexpr bool has_further_field = false;
template <class Aggregate, unsigned... Positions>
inline constexpr bool has_further_field<Aggregate, std::integer_sequence<unsigned, Positions...>> =
    meta::detail::fits_into<Aggregate, meta::detail::initializer_at<Aggregate, Positions>...,
                            any_value_or_variable>;

/// The reason why the fields of `Aggregate` cannot be bound, or `no_flaw`.
template <class Aggregate>
consteval auto flaw_of_shape() {
  using values = meta::detail::initializers_of<Aggregate>;
  if constexpr (values::count == meta::uncountable ||
                has_further_field<Aggregate, std::make_integer_sequence<unsigned, values::count>>) {
    return detail::flaw_of_uncounted<Aggregate>();
  } else {
    return detail::flaw_of_values<Aggregate, values>();
  }
}

template <unsigned Position>
struct skipped_field {
  template <class Field>
  skipped_field(const Field& /*field*/) noexcept {}
};
// Accepts the fields if a reference can refer to the field after the positions `Before`.
template <class Before>
struct one_by_reference;
template <unsigned... Before>
struct one_by_reference<std::integer_sequence<unsigned, Before...>> {
  template <class Field, class... Rest>
  static void take(skipped_field<Before>... /*before*/, Field& /*field*/,
                   const Rest&... /*rest*/) noexcept {}
};

template <class Aggregate, unsigned... Positions>
consteval unsigned find_bit_field(std::integer_sequence<unsigned, Positions...> /*all*/) {
  return first_position<!meta::detail::declarations_of<
      Aggregate, one_by_reference<std::make_integer_sequence<unsigned, Positions>>>::passes...>;
}

/// Like `flaw_of_shape`, but also finds fields that can be bound and yet not be read.
///
/// @tparam TakesConstants  True if the aggregate is read by constructing it from its fields.
template <class Aggregate, bool TakesConstants>
consteval auto flaw_of_aggregate() {
  using of_shape = decltype(detail::flaw_of_shape<Aggregate>());
  if constexpr (!std::is_same_v<of_shape, no_flaw>) {
    return of_shape{};
  } else if constexpr (!meta::detail::declarations_of<Aggregate>::passes) {
    using positions = std::make_integer_sequence<unsigned, meta::initializer_count<Aggregate>>;
    return flaw_at<Aggregate, detail::find_bit_field<Aggregate>(positions{}),
                   bit_field_or_packed>{};
  } else {
    return detail::flaw_of_declarations<Aggregate, TakesConstants>(
        typename meta::detail::declarations_of<Aggregate>::declared{});
  }
}

}  // namespace casty::wire::detail
