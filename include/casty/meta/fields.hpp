/// @file
/// Access to the fields of an aggregate by position, through Boost.PFR.
///
/// Includes Boost.PFR.
#pragma once

#include <type_traits>
#include <utility>

#include <boost/pfr/core.hpp>

#include "casty/meta/argument_pack.hpp"  // IWYU pragma: export
#include "casty/meta/declared_fields.hpp"
#include "casty/meta/initializers.hpp"
#include "casty/meta/type_list.hpp"

namespace casty::meta {

/// Returns references to the fields of `aggregate`; read them with `field_at`.
template <class Aggregate>
constexpr auto tie_fields(Aggregate& aggregate) noexcept {
  // The field count of Boost.PFR itself takes the compiler 20 times as long, and causes an internal
  // error of g++ 12 for a `std::array<std::string, 3>`.
  using count = boost::pfr::detail::size_t_<initializer_count<std::remove_cv_t<Aggregate>>>;
  return boost::pfr::detail::tie_as_tuple(aggregate, count{});
}

namespace detail {

// Calls `use` with all fields at once. Boost.PFR instantiates five functions for each field, so
// structs of the usual sizes are bound without it.
template <unsigned Count>
struct binder {
  template <class Aggregate, class Use>
  static constexpr decltype(auto) apply(Aggregate& whole, const Use& use) {
    return [&]<std::size_t... Positions>(std::index_sequence<Positions...>) -> decltype(auto) {
      [[maybe_unused]] const auto tied = meta::tie_fields(whole);
      return use(boost::pfr::detail::sequence_tuple::get<Positions>(tied)...);
    }(std::make_index_sequence<Count>{});
  }
};
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // of the user's fields
#define CASTY_BINDER(COUNT, ...)                                              \
  template <>                                                                 \
  struct binder<COUNT> {                                                      \
    template <class Aggregate, class Use>                                     \
    static constexpr decltype(auto) apply(Aggregate& whole, const Use& use) { \
      auto& [__VA_ARGS__] = whole;                                            \
      return use(__VA_ARGS__);                                                \
    }                                                                         \
  };
CASTY_BINDER(1, f1_)
CASTY_BINDER(2, f1_, f2_)
CASTY_BINDER(3, f1_, f2_, f3_)
CASTY_BINDER(4, f1_, f2_, f3_, f4_)
CASTY_BINDER(5, f1_, f2_, f3_, f4_, f5_)
CASTY_BINDER(6, f1_, f2_, f3_, f4_, f5_, f6_)
CASTY_BINDER(7, f1_, f2_, f3_, f4_, f5_, f6_, f7_)
CASTY_BINDER(8, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_)
CASTY_BINDER(9, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_)
CASTY_BINDER(10, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_, f10_)
CASTY_BINDER(11, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_, f10_, f11_)
CASTY_BINDER(12, f1_, f2_, f3_, f4_, f5_, f6_, f7_, f8_, f9_, f10_, f11_, f12_)
#undef CASTY_BINDER
#pragma GCC diagnostic pop

template <class Aggregate>
using binder_of = binder<initializer_count<std::remove_cv_t<Aggregate>>>;

// Returns the field after the positions `Before`.
template <std::size_t>
using skipped = const volatile void*;
template <class Before>
struct picker;
template <std::size_t... Before>
struct picker<std::index_sequence<Before...>> {
  template <class Field>
  static constexpr Field& pick(skipped<Before>..., Field* field, ...) noexcept {
    return *field;
  }
  template <class... Fields>
  constexpr auto& operator()(Fields&... fields) const noexcept {
    return pick(__builtin_addressof(fields)...);
  }
};

// Accepts fields to which a reference can refer. Bit fields fail, and with g++ also packed ones.
struct all_by_reference {
  template <class... Fields>
  static void take(Fields&...) noexcept {}
};

template <class Aggregate, class Check = all_by_reference,
          unsigned Count = initializer_count<std::remove_cv_t<Aggregate>>>
using declarations_of =
    decltype(declaration_reader<Count>::template read<Check>(std::declval<Aggregate&>()));

}  // namespace detail

/// The field at `Position`, counted from 0.
template <std::size_t Position, class Aggregate>
constexpr auto& field_at(Aggregate& aggregate) noexcept {
  return detail::binder_of<Aggregate>::apply(aggregate,
                                             detail::picker<std::make_index_sequence<Position>>{});
}

namespace detail {

template <class Aggregate>
struct fields_or_none {
  using type = type_list<>;
};

template <class Aggregate>
  requires std::is_aggregate_v<Aggregate>
struct fields_or_none<Aggregate> {
  using type = typename declarations_of<Aggregate>::types;
};

// Initializes a base class of `Derived`, but no field.
template <class Derived>
struct base_value {
  template <class Base>
    requires(std::is_base_of_v<Base, Derived> && !std::is_same_v<Base, Derived>)
  operator Base() const&& noexcept {
    __builtin_unreachable();
  }
};

// Does not convert to any type. It initializes only a field whose constructor takes all types.
struct inconvertible {};

template <class Aggregate, class Values>
consteval bool begins_with_base() {
  if constexpr (Values::count == 0) {
    return false;
  } else if constexpr (!std::is_base_of_v<any_value, typename Values::template at<0>>) {
    return std::is_base_of_v<typename Values::template at<0>, Aggregate>;
  } else if constexpr (takes_at<Aggregate, base_value<Aggregate>, 0, Values>) {
    return !takes_at<Aggregate, inconvertible, 0, Values>;
  } else {
    return false;
  }
}

template <class Values, unsigned Position>
typename Values::template at<Position>&& value_at() noexcept {
  __builtin_unreachable();
}

// True if braces can stand between the first and the last ones of the `Values`. See `fits_into`.
template <class Aggregate, class Values, class Before, class After>
inline constexpr bool takes_braces = false;
template <class Aggregate, class Values, unsigned... Before, unsigned... After>
inline constexpr bool takes_braces<Aggregate, Values, std::integer_sequence<unsigned, Before...>,
                                   std::integer_sequence<unsigned, After...>> =
#if defined(__clang__)
    !requires {
      aggregate_or_list<Aggregate>::take(
          {value_at<Values, Before>()...,
           {},
           value_at<Values, Values::count - sizeof...(After) + After>()...});
    };
#else
    (requires {
      Aggregate{value_at<Values, Before>()...,
                {},
                value_at<Values, Values::count - sizeof...(After) + After>()...};
    });
#endif

// Braces initialize one field, or all elements of an array. After an array, fewer values can
// follow.
template <class Aggregate, class Values, unsigned Position, unsigned... Fewer>
consteval bool is_array_at(std::integer_sequence<unsigned, Fewer...>) {
  using leading_fields = std::make_integer_sequence<unsigned, Position>;
  using trailing_fields = std::make_integer_sequence<unsigned, sizeof...(Fewer)>;
  // Most fields return here. To try the other numbers of values takes the compiler much longer.
  if constexpr (takes_braces<Aggregate, Values, leading_fields, trailing_fields>) {
    return false;
  } else {
    return (takes_braces<Aggregate, Values, leading_fields,
                         std::make_integer_sequence<unsigned, Fewer>> ||
            ...);
  }
}

template <class Aggregate, class Values, unsigned Position = 0>
consteval unsigned find_array() {
  if constexpr (Position + 1 >= Values::count) {
    return Values::count;
  } else if constexpr (detail::is_array_at<Aggregate, Values, Position>(
                           std::make_integer_sequence<unsigned, Values::count - Position - 1>{})) {
    return Position;
  } else {
    return detail::find_array<Aggregate, Values, Position + 1>();
  }
}

// True for the structs that casty 0.5 and earlier stored and sent without any field.
template <class Aggregate>
inline constexpr bool was_counted_as_empty = false;
template <class Aggregate>
  requires(std::is_aggregate_v<Aggregate> && !std::is_empty_v<Aggregate>)
inline constexpr bool was_counted_as_empty<Aggregate> =
    detail::count_initializers<Aggregate>() == 0;

}  // namespace detail

/// True if `Aggregate` has a base class. Its fields then cannot be bound.
template <class Aggregate>
inline constexpr bool has_base_class =
    detail::begins_with_base<Aggregate, detail::initializers_of<Aggregate>>();

/// The position of the first built-in array with more than one element among the fields, or the
/// number of fields if there is none. Fields after such an array cannot be bound.
template <class Aggregate>
inline constexpr unsigned array_position =
    detail::find_array<Aggregate, detail::initializers_of<Aggregate>>();

/// The types of the fields of `Aggregate`, in order. Empty if the type is not an aggregate.
template <class Aggregate>
using fields = typename detail::fields_or_none<Aggregate>::type;

}  // namespace casty::meta
