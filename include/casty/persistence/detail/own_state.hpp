/// @file
/// Copies of a state may share data, so that one entity could change another one. This header finds
/// such states, and gives each entity its own data.
///
/// Includes cereal.
#pragma once

#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "casty/persistence/detail/entity_base.hpp"
#include "casty/wire/guesses.hpp"

namespace casty::detail {

template <class Type>
inline constexpr bool is_shared_and_mutable = false;
template <class Type>
inline constexpr bool is_shared_and_mutable<std::shared_ptr<Type>> = !std::is_const_v<Type>;

template <class Type>
concept shows_its_fields = wire::derived_layout<Type> && !wire::detail::has_odd_shape<Type>;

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
  } else if constexpr (shows_its_fields<Type>) {
    return detail::any_shares_data<Hidden, Above..., Type>(wire::members<Type>{});
  } else if constexpr (wire::detail::shaped<Type> && !wire::converted<Type>) {
    return detail::any_shares_data<Hidden, Above...>(typename wire::detail::shape<Type>::parts{});
  } else {
    return Hidden;
  }
}

template <class State>
concept has_shared_state = !wire::proven<State> && detail::shares_data<false, State>();

// A class that derives from a container, for example. Its base may have parts that cereal refuses.
template <class Type>
concept is_stored_as_its_base =
    !wire::converted<Type> && !wire::derived_layout<Type> && !wire::detail::shaped<Type> &&
    wire::detail::is_written_as_its_base<Type>;

template <class Type>
void make_own(Type& value, std::string_view entity);

template <class Struct>
void make_fields_own(Struct& value, std::string_view entity) {
  if constexpr (wire::adapted_for_hana<Struct>) {
    wire::for_each_member(value, [entity](auto&& field) { detail::make_own(field, entity); });
  } else {
    // Only a reference to a constant can take a bit-field.
    wire::for_each_member(std::as_const(value), [entity]<class Field>(const Field& field) {
      detail::make_own(const_cast<Field&>(field), entity);
    });
  }
}

template <class Container>
void make_elements_own(Container& value, std::string_view entity) {
  if constexpr (wire::detail::is_instance_of<Container, std::variant>) {
    std::visit([entity](auto& held) { detail::make_own(held, entity); }, value);
  } else if constexpr (wire::detail::is_instance_of<Container, std::optional>) {
    if (value.has_value()) {
      detail::make_own(*value, entity);
    }
  } else if constexpr (wire::detail::is_instance_of<Container, std::pair> ||
                       wire::detail::is_instance_of<Container, std::tuple>) {
    std::apply([entity](auto&... each) { (detail::make_own(each, entity), ...); }, value);
  } else if constexpr (requires { std::begin(value); }) {
    for (auto& each : value) {
      detail::make_own(each, entity);
    }
  }
}

template <class Type>
void make_parts_own(Type& value, std::string_view entity) {
  if constexpr (shows_its_fields<Type>) {
    detail::make_fields_own(value, entity);
  } else if constexpr (wire::detail::shaped<Type> && !wire::converted<Type>) {
    detail::make_elements_own(value, entity);
  }
}

/// Replaces a copied state with a decoded copy. If casty cannot serialize all of it, this replaces
/// the parts that it can serialize. That may depend on the value: a class that validates what it
/// loads may refuse its own initial value.
template <class Type>
void make_own(Type& value, std::string_view entity) {
  if constexpr (std::is_const_v<Type> || !detail::shares_data<true, std::remove_cv_t<Type>>()) {
    return;
  } else if constexpr (is_stored_as_its_base<Type>) {
    detail::make_own<wire::detail::noted_base<Type>>(value, entity);
  } else if constexpr (wire::proven<Type>) {
    if (!detail::reload_state(codec_of_state<Type>, std::addressof(value), entity)) {
      detail::make_parts_own(value, entity);
    }
  } else {
    detail::make_parts_own(value, entity);
  }
}

}  // namespace casty::detail
