/// @file
/// A compile-time list of types, with lookup by type and by position.
///
/// Includes only the type objects of Boost.Hana.
#pragma once

#include <utility>

#include <boost/hana/type.hpp>

namespace casty::meta {

/// An ordered list of types. Used only as a template argument.
template <class... Types>
struct type_list {
  static constexpr unsigned size = sizeof...(Types);
};

namespace detail {

// A Hana type object, tagged with its position. A class that inherits all elements finds the
// position of a type by one deduction instead of N comparisons.
template <unsigned Position, class Type>
struct element : boost::hana::basic_type<Type> {};

template <class Positions, class... Types>
struct elements;

template <unsigned... Positions, class... Types>
struct elements<std::integer_sequence<unsigned, Positions...>, Types...>
    : element<Positions, Types>... {};

template <unsigned Position>
struct position {
  static constexpr unsigned value = Position;
};

template <class Type, unsigned Position>
position<Position> find(const element<Position, Type>*);

template <unsigned Position, class Type>
boost::hana::basic_type<Type> get(const element<Position, Type>*);

template <class List>
struct indexed;

template <class... Types>
struct indexed<type_list<Types...>> {
  using type = elements<std::make_integer_sequence<unsigned, sizeof...(Types)>, Types...>;
};

template <class List>
inline constexpr const typename indexed<List>::type* index_of_list = nullptr;

template <class List, class Type>
concept holds_once = requires { detail::find<Type>(index_of_list<List>); };

template <class First, class Second>
struct join_two;

template <class... Firsts, class... Seconds>
struct join_two<type_list<Firsts...>, type_list<Seconds...>> {
  using type = type_list<Firsts..., Seconds...>;
};

template <class... Lists>
struct concatenation {
  using type = type_list<>;
};
template <class List>
struct concatenation<List> {
  using type = List;
};
template <class... A, class... B, class... Rest>
struct concatenation<type_list<A...>, type_list<B...>, Rest...> {
  using type = typename concatenation<type_list<A..., B...>, Rest...>::type;
};
// Eight lists in one step keep the recursion shallow.
template <class... A, class... B, class... C, class... D, class... E, class... F, class... G,
          class... H, class... Rest>
struct concatenation<type_list<A...>, type_list<B...>, type_list<C...>, type_list<D...>,
                     type_list<E...>, type_list<F...>, type_list<G...>, type_list<H...>, Rest...> {
  using type = typename concatenation<type_list<A..., B..., C..., D..., E..., F..., G..., H...>,
                                      Rest...>::type;
};

template <bool IsListed>
struct listing {
  template <class Type>
  using type = type_list<Type>;
};
template <>
struct listing<false> {
  template <class Type>
  using type = type_list<>;
};

template <bool... Conditions>
struct conditions;

}  // namespace detail

/// The same as `(Conditions && ...)`. clang refuses a fold with more than 256 operands.
template <bool... Conditions>
inline constexpr bool all_of =
    __is_same(detail::conditions<true, Conditions...>, detail::conditions<Conditions..., true>);

/// The same as `(Conditions || ...)`, for any number of operands.
template <bool... Conditions>
inline constexpr bool any_of =
    !__is_same(detail::conditions<false, Conditions...>, detail::conditions<Conditions..., false>);

/// The position of the first condition that holds, or their number if none does.
template <bool... Conditions>
consteval unsigned first_true() {
  const bool holds[] = {Conditions..., true};
  unsigned position = 0;
  while (!holds[position]) {
    ++position;
  }
  return position;
}

/// True if `List` contains `Type` exactly once. A type that is listed twice gives false, because a
/// protocol must not repeat messages.
template <class List, class Type>
inline constexpr bool contains = detail::holds_once<List, Type>;

/// The position of `Type` in `List`, from 0. The size of the list if `Type` is not in it.
template <class List, class Type>
inline constexpr unsigned index_of = List::size;

template <class List, class Type>
  requires detail::holds_once<List, Type>
inline constexpr unsigned index_of<List, Type> =
    decltype(detail::find<Type>(detail::index_of_list<List>))::value;

/// The type at `Position` of `List`.
template <class List, unsigned Position>
using at = typename decltype(detail::get<Position>(detail::index_of_list<List>))::type;

/// The types of `First`, followed by those of `Second`.
template <class First, class Second>
using join = typename detail::join_two<First, Second>::type;

/// The types of all `Lists`, in order.
template <class... Lists>
using concat = typename detail::concatenation<Lists...>::type;

/// A list of `Type` alone, or an empty list. Together with `concat`, it filters a pack.
template <bool IsListed, class Type>
using list_if = typename detail::listing<IsListed>::template type<Type>;

namespace detail {

template <class Known, class More>
struct with_new_types;
template <class Known, class... More>
struct with_new_types<Known, type_list<More...>>
    : concatenation<Known, list_if<!__is_base_of(boost::hana::basic_type<More>,
                                                 typename indexed<Known>::type),
                                   More>...> {};

// Merges halves, so that each type is looked up only once on each level.
template <class Lists, unsigned First, unsigned Count>
struct merged
    : with_new_types<typename merged<Lists, First, Count / 2>::type,
                     typename merged<Lists, First + Count / 2, Count - Count / 2>::type> {};
template <class Lists, unsigned First>
struct merged<Lists, First, 1> {
  using type = at<Lists, First>;
};
template <class Lists, unsigned First>
struct merged<Lists, First, 0> : concatenation<> {};

}  // namespace detail

/// The types of all `Lists`, each one at its first place. No list may itself repeat a type.
template <class... Lists>
using merge = typename detail::merged<type_list<Lists...>, 0, sizeof...(Lists)>::type;

}  // namespace casty::meta
