/// @file
/// Counts the initializers of an aggregate, without knowledge of its fields.
#pragma once

#include <initializer_list>
#include <type_traits>
#include <utility>

#include "casty/meta/type_list.hpp"
#include "casty/meta/type_note.hpp"

namespace casty::meta {

/// Initializes a field of any type. Only for unevaluated code.
struct any_value {
  // Converts by value and from a constant, so that a field whose type has a constructor template
  // selects that constructor, without ambiguity. The function is never called, but defined: clang
  // requires a definition if a constexpr constructor, such as that of `std::optional`, converts to
  // a type of an anonymous namespace.
  template <class Field>
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }
};

/// True if `Aggregate{values...}` compiles.
template <class Aggregate, class... Values>
concept initialized_by = requires { Aggregate{std::declval<Values>()...}; };

/// The largest `initializer_count`. For aggregates with more initializers, and for those that no
/// number of values initializes, the count is `uncountable`.
inline constexpr unsigned initializers_max = 128;
inline constexpr unsigned uncountable = initializers_max + 1;

namespace detail {

// Like `initialized_by`, for placeholders. Within braces, clang instantiates the constexpr
// constructors of the fields, whose bodies need not compile for a placeholder. Overload resolution
// does not instantiate them: a call of `take` is ambiguous if the values fit.
#if defined(__clang__)
struct any_element {
  any_element() = default;
  template <class Value>
  any_element(Value&& /*value*/) {}
};
struct any_list {
  any_list(std::initializer_list<any_element> /*values*/) {}
};
template <class Aggregate>
struct aggregate_or_list {
  static void take(const Aggregate& /*aggregate*/) = delete;
  static void take(const any_list& /*list*/) {}
};
template <class Aggregate, class... Values>
concept fits_into = !requires { aggregate_or_list<Aggregate>::take({std::declval<Values>()...}); };
#else
template <class Aggregate, class... Values>
concept fits_into = initialized_by<Aggregate, Values...>;
#endif

template <unsigned>
using any_value_at = any_value;

template <class Aggregate, class Positions, class... More>
inline constexpr bool takes_any_values = false;
template <class Aggregate, unsigned... Positions, class... More>
inline constexpr bool
    takes_any_values<Aggregate, std::integer_sequence<unsigned, Positions...>, More...> =
        fits_into<Aggregate, any_value_at<Positions>..., More...>;

// Too few values fail if a field has no default, and too many always fail. So the count is the last
// number that works after the first one that does.
template <class Aggregate, unsigned Count = 0, bool FewerWork = false>
consteval unsigned count_initializers() {
  constexpr bool works = takes_any_values<Aggregate, std::make_integer_sequence<unsigned, Count>>;
  if constexpr (FewerWork && !works) {
    return Count - 1;
  } else if constexpr (Count > initializers_max) {
    return uncountable;
  } else {
    return detail::count_initializers<Aggregate, Count + 1, works>();
  }
}

// `any_value` does not initialize a class with a constructor such as `template <class N> Money(N)`,
// because that constructor and the conversion are equally good. Only a value of the class itself
// does. The compiler deduces the class for the conversion before it finds the ambiguity, so a
// `type_finder` notes it there, as the result of `noted_type(type_note<Aggregate, Position>)`.
template <class Note, class Field>
consteval auto note_if_ambiguous() {
  if constexpr (!requires { sizeof(Field); }) {
    return;  // a reference to a class that is only declared
  } else if constexpr (std::is_class_v<Field> && !std::is_convertible_v<any_value, Field>) {
    if constexpr (!has_note<Note, Field>) {
      (void)write_type_note<Note, std::remove_cv_t<Field>>{};
    }
  }
}

template <class Note>
struct type_finder {
  template <class Field, class = decltype(detail::note_if_ambiguous<Note, Field>())>
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }
};

// The values that initialize an aggregate: how many there are, and the type of each.
template <unsigned Count>
struct any_values {
  static constexpr unsigned count = Count;
  template <unsigned Position>
  using at = any_value;
};
template <class... Values>
struct listed_values {
  static constexpr unsigned count = sizeof...(Values);
  template <unsigned Position>
  using at = meta::at<type_list<Values...>, Position>;
};

// Like `count_initializers`, with a value of the field's own type where `Any` is ambiguous.
template <class Aggregate, class Any, class... Values>
consteval auto list_initializers() {
  using note = type_note<type_list<Aggregate, Any>, sizeof...(Values)>;
  using tried = std::bool_constant<fits_into<Aggregate, Values..., type_finder<note>>>;
  if constexpr (sizeof...(Values) == uncountable) {
    return listed_values<Values...>{};
  } else if constexpr (!tried::value && has_note<note, tried>) {
    using field = typename decltype(noted_type(note{}))::type;
    return detail::list_initializers<Aggregate, Any, Values..., field>();
  } else if constexpr (fits_into<Aggregate, Values...> &&
                       !fits_into<Aggregate, Values..., Any>) {
    return listed_values<Values...>{};
  } else {
    return detail::list_initializers<Aggregate, Any, Values..., Any>();
  }
}

template <class Aggregate>
consteval auto find_initializers() {
  constexpr unsigned count = detail::count_initializers<Aggregate>();
  using note = type_note<Aggregate, count>;
  using tried = std::bool_constant<
      takes_any_values<Aggregate, std::make_integer_sequence<unsigned, count>, type_finder<note>>>;
  if constexpr (!tried::value && (count == uncountable || has_note<note, tried>)) {
    return detail::list_initializers<Aggregate, any_value>();
  } else {
    return any_values<count>{};
  }
}

template <class Aggregate>
using initializers_of = decltype(detail::find_initializers<Aggregate>());

// The type of a value that initializes the field at `Position`.
template <class Aggregate, unsigned Position>
using initializer_at = typename initializers_of<Aggregate>::template at<Position>;

// True if the fields after `Positions` can be left out.
template <class Aggregate, class Positions>
inline constexpr bool takes_values = false;
template <class Aggregate, unsigned... Positions>
inline constexpr bool takes_values<Aggregate, std::integer_sequence<unsigned, Positions...>> =
    fits_into<Aggregate, initializer_at<Aggregate, Positions>...>;

template <class Aggregate, class Values, class Value, class Before, class After>
inline constexpr bool takes_between = false;
template <class Aggregate, class Values, class Value, unsigned... Before, unsigned... After>
inline constexpr bool
    takes_between<Aggregate, Values, Value, std::integer_sequence<unsigned, Before...>,
                  std::integer_sequence<unsigned, After...>> =
        fits_into<Aggregate, typename Values::template at<Before>..., Value,
                       typename Values::template at<sizeof...(Before) + 1 + After>...>;

// True if `Value` can initialize the field at `Position`, with values for all other fields.
template <class Aggregate, class Value, unsigned Position,
          class Values = initializers_of<Aggregate>>
concept takes_at =
    takes_between<Aggregate, Values, Value, std::make_integer_sequence<unsigned, Position>,
                  std::make_integer_sequence<unsigned, Values::count - Position - 1>>;

// True if `any_value` initializes the field at `Position`, but `Value` does not.
template <class Aggregate, class Value, unsigned Position,
          class Values = initializers_of<Aggregate>>
concept refuses_at = __is_same(typename Values::template at<Position>, any_value) &&
                     !takes_at<Aggregate, Value, Position, Values>;

}  // namespace detail

/// The maximum number of values in `Aggregate{values...}`. Each field and each base class takes one
/// value. A built-in array takes one for each element.
template <class Aggregate>
inline constexpr unsigned initializer_count = detail::initializers_of<Aggregate>::count;

}  // namespace casty::meta
