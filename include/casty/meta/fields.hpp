/// @file
/// Access to the fields of an aggregate by position, through Boost.PFR.
///
/// Includes Boost.PFR.
#pragma once

#include <type_traits>
#include <utility>

#include <boost/pfr/core.hpp>

#include "casty/meta/argument_pack.hpp"  // IWYU pragma: export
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

// Returns the types of the fields.
struct lister {
  template <class... Fields>
  constexpr type_list<Fields...> operator()(Fields&...) const noexcept {
    return {};
  }
};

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
  using type = decltype(binder_of<Aggregate>::apply(std::declval<Aggregate&>(), lister{}));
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

template <class Aggregate, class Positions>
inline constexpr bool begins_with_base = false;
template <class Aggregate, unsigned... Rest>
  requires initialized_by<Aggregate, base_value<Aggregate>, any_value_at<Rest>...>
inline constexpr bool begins_with_base<Aggregate, std::integer_sequence<unsigned, 0, Rest...>> =
    !initialized_by<Aggregate, inconvertible, any_value_at<Rest>...>;

template <class Aggregate, class Before, class After>
inline constexpr bool takes_braces = false;
template <class Aggregate, unsigned... Before, unsigned... After>
inline constexpr bool takes_braces<Aggregate, std::integer_sequence<unsigned, Before...>,
                                   std::integer_sequence<unsigned, After...>> = requires {
  Aggregate{std::declval<any_value_at<Before>>()..., {}, std::declval<any_value_at<After>>()...};
};

// Braces initialize one field, or all elements of an array. After an array, fewer values can
// follow.
template <class Aggregate, unsigned Position, unsigned... Fewer>
consteval bool is_array_at(std::integer_sequence<unsigned, Fewer...>) {
  using leading_fields = std::make_integer_sequence<unsigned, Position>;
  using trailing_fields = std::make_integer_sequence<unsigned, sizeof...(Fewer)>;
  // Most fields return here. To try the other numbers of values takes the compiler much longer.
  if constexpr (takes_braces<Aggregate, leading_fields, trailing_fields>) {
    return false;
  } else {
    return (takes_braces<Aggregate, leading_fields, std::make_integer_sequence<unsigned, Fewer>> ||
            ...);
  }
}

template <class Aggregate, unsigned... Positions>
consteval unsigned find_array(std::integer_sequence<unsigned, Positions...>) {
  constexpr unsigned count = sizeof...(Positions);
  unsigned position = 0;
  (void)((is_array_at<Aggregate, Positions>(
              std::make_integer_sequence<unsigned, count - Positions - 1>{}) ||
          (++position, false)) ||
         ...);
  return position;
}

}  // namespace detail

/// True if `Aggregate` has a base class. Its fields then cannot be bound.
template <class Aggregate>
inline constexpr bool has_base_class =
    detail::begins_with_base<Aggregate,
                             std::make_integer_sequence<unsigned, initializer_count<Aggregate>>>;

/// The position of the first built-in array with more than one element among the fields, or the
/// number of fields if there is none. Fields after such an array cannot be bound.
template <class Aggregate>
inline constexpr unsigned array_position = detail::find_array<Aggregate>(
    std::make_integer_sequence<unsigned, initializer_count<Aggregate>>{});

/// The types of the fields of `Aggregate`, in order. Empty if the type is not an aggregate.
template <class Aggregate>
using fields = typename detail::fields_or_none<Aggregate>::type;

}  // namespace casty::meta
