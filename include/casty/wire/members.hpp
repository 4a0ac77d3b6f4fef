/// @file
/// Access to the fields of a struct, through Boost.Hana or Boost.PFR.
///
/// Includes cereal.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include <boost/hana/accessors.hpp>
#include <boost/hana/at.hpp>
#include <boost/hana/concept/struct.hpp>
#include <boost/hana/core/to.hpp>
#include <boost/hana/first.hpp>
#include <boost/hana/length.hpp>
#include <boost/hana/second.hpp>
#include <boost/hana/string.hpp>

#include "casty/meta/fields.hpp"
#include "casty/meta/type_list.hpp"
#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/adapted_fields.hpp"
#include "casty/wire/detail/cereal_functions.hpp"
#include "casty/wire/detail/shapes.hpp"
#include "casty/wire/probing.hpp"  // IWYU pragma: export
#include "casty/wire/schema.hpp"

namespace casty::wire {

template <class Type>
concept adapted_for_hana = boost::hana::Struct<Type>::value;

/// A struct whose fields casty serializes automatically.
template <class Type>
concept derived_layout =
    std::is_class_v<Type> && !detail::shaped<Type> && !converted<Type> &&
    (std::is_aggregate_v<Type> || adapted_for_hana<Type>) &&
    // Last, because cereal's test does not compile for a `shared_ptr` to an incomplete class.
    !known_to_cereal<Type>;

namespace detail {

template <class Struct>
constexpr std::size_t count_members() noexcept {
  if constexpr (adapted_for_hana<Struct>) {
    return decltype(boost::hana::length(boost::hana::accessors<Struct>()))::value;
  } else {
    return meta::fields<Struct>::size;
  }
}

template <std::size_t Position, class Struct>
constexpr decltype(auto) member(Struct& object) noexcept {
  using plain = std::remove_cv_t<Struct>;
  if constexpr (adapted_for_hana<plain>) {
    return boost::hana::second(boost::hana::at_c<Position>(boost::hana::accessors<plain>()))(
        object);
  } else {
    return meta::field_at<Position>(object);
  }
}

template <class Struct, class Positions>
struct members_of;
template <class Struct, std::size_t... Positions>
struct members_of<Struct, std::index_sequence<Positions...>> {
  using type = meta::type_list<
      std::remove_cvref_t<decltype(detail::member<Positions>(std::declval<Struct&>()))>...>;
};

template <class... Fields>
meta::type_list<std::remove_cv_t<Fields>...> without_const(meta::type_list<Fields...>);
template <class Struct, std::size_t... Positions>
  requires(!adapted_for_hana<Struct>)
struct members_of<Struct, std::index_sequence<Positions...>> {
  using type = decltype(detail::without_const(meta::fields<Struct>{}));
};

// Empty if the name is unknown.
template <class Struct, std::size_t Position>
constexpr std::string_view member_name() noexcept {
  if constexpr (adapted_for_hana<Struct>) {
    constexpr auto name =
        boost::hana::first(boost::hana::at_c<Position>(boost::hana::accessors<Struct>()));
    return {name.c_str(), boost::hana::length(name).value};
  } else {
    return {};
  }
}

}  // namespace detail

template <class Struct>
inline constexpr std::size_t member_count = detail::count_members<Struct>();

/// The types of the fields, in order.
template <class Struct>
using members =
    typename detail::members_of<Struct, std::make_index_sequence<member_count<Struct>>>::type;

namespace detail {

// Passes all fields to `use`, in order. The fields of an aggregate take a single call. The
// accessors of Boost.Hana are code of the user, so each runs just before its field is used.
template <class Struct, class Use>
constexpr void with_members(Struct& object, const Use& use) {
  using plain = std::remove_cv_t<Struct>;
  if constexpr (adapted_for_hana<plain>) {
    [&]<std::size_t... Positions>(std::index_sequence<Positions...>) {
      (detail::use_adapted<Positions>(object, use), ...);
    }(std::make_index_sequence<member_count<plain>>{});
  } else if constexpr (member_count<plain> != 0) {
    meta::detail::binder_of<Struct>::apply(object, use);
  }
}

}  // namespace detail

/// Calls `use(field)` for each field, in order.
template <class Struct, class Use>
constexpr void for_each_member(Struct& object, const Use& use) {
  detail::with_members(
      object, [&](auto&&... fields) { (use(static_cast<decltype(fields)>(fields)), ...); });
}

}  // namespace casty::wire
