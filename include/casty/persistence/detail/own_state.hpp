/// @file
/// Finds the states whose copies may share data, so that one entity could change another one.
///
/// Includes cereal.
#pragma once

#include <memory>
#include <type_traits>

#include "casty/wire/guesses.hpp"

namespace casty::detail {

template <class Type>
inline constexpr bool is_shared_and_mutable = false;
template <class Type>
inline constexpr bool is_shared_and_mutable<std::shared_ptr<Type>> = !std::is_const_v<Type>;

// `Hidden` is the result for a class whose members casty cannot see.
template <bool Hidden, class Type, class... Above>
consteval bool shares_data();

template <bool Hidden, class... Above, class... Parts>
consteval bool any_shares_data(meta::type_list<Parts...> /*parts*/) {
  return (detail::shares_data<Hidden, std::remove_cv_t<Parts>, Above...>() || ...);
}

template <bool Hidden, class Type, class... Above>
consteval bool shares_data() {
  if constexpr (std::is_trivially_copyable_v<Type> || wire::detail::needs_no_check<Type> ||
                wire::detail::is_among<Type, Above...>) {
    return false;
  } else if constexpr (wire::detail::is_instance_of<Type, std::shared_ptr>) {
    return is_shared_and_mutable<Type>;
  } else if constexpr (wire::derived_layout<Type> && !wire::converted<Type>) {
    return detail::any_shares_data<Hidden, Above..., Type>(wire::members<Type>{});
  } else if constexpr (wire::detail::shaped<Type> && !wire::converted<Type>) {
    return detail::any_shares_data<Hidden, Above...>(typename wire::detail::shape<Type>::parts{});
  } else {
    return Hidden;
  }
}

/// An entity begins with a decoded copy of such an initial state.
template <class State>
concept needs_decoded_copy = wire::proven<State> && detail::shares_data<true, State>();

template <class State>
concept has_shared_state = !wire::proven<State> && detail::shares_data<false, State>();

}  // namespace casty::detail
