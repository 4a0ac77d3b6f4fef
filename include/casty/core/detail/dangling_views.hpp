/// @file
/// Detects a temporary container that initializes a view in a message or a reply. The receiver
/// would read the view after the container has been destroyed.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/field_probes.hpp"

namespace casty::detail {

template <class Message, class... Arguments>
struct view_of_temporary {
  template <class...>
  [[deprecated(
      "casty::actor_ref: a view in the message or reply refers to a temporary, which may be "
      "destroyed before the receiver reads it; replace the view with std::string or std::vector")]]
  static constexpr void warning() {}
};

// A string view, a span, or an optional of either. Spans and optionals are recognized by their
// members, which avoids their headers.
template <class Type>
inline constexpr bool is_view_type = requires {
  typename Type::element_type;
  Type::extent;
};
template <class Character, class Traits>
inline constexpr bool is_view_type<std::basic_string_view<Character, Traits>> = true;
template <template <class> class Optional, class Value>
  requires is_view_type<Value> && requires(Optional<Value>& optional) { optional.has_value(); }
inline constexpr bool is_view_type<Optional<Value>> = true;

// An rvalue of a string, vector or array. Other types that convert to a view may be handles for
// data that outlives them.
template <class Argument>
concept owning_temporary =
    std::is_class_v<Argument> &&
    (requires { typename Argument::allocator_type; } ||
     requires { typename Argument::value_type; std::tuple_size<Argument>::value; }) &&
    requires(Argument& owner) { owner.data(); } && !std::is_final_v<Argument>;

// Behaves like the container, also in a field's constructor template, but does not become a view.
template <class Owner>
struct unviewable : Owner {
  template <class Field>
    requires is_view_type<Field>
  operator Field() && = delete;
};

// Converts either to views only, or to all other types.
template <bool IsView>
struct view_probe {
  template <class Field>
    requires(is_view_type<Field> == IsView)
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }
};

// The last test excludes a field whose constructor accepts a view in order to copy its data.
template <class Message, class Argument, unsigned Position, class Positions, class... Arguments>
concept dangles_at =
    owning_temporary<Argument> &&
    !fits_at<Message, unviewable<std::remove_cv_t<Argument>>, Position, Positions, Arguments...> &&
    fits_at<Message, view_probe<true>, Position, Positions, Arguments...> &&
    !fits_at<Message, view_probe<false>, Position, Positions, Arguments...>;

template <class Message, class Positions, class... Arguments>
inline constexpr bool has_dangling_field = false;
template <class Message, unsigned... Positions, class... Arguments>
inline constexpr bool
    has_dangling_field<Message, std::integer_sequence<unsigned, Positions...>, Arguments...> =
        (dangles_at<Message, Arguments, Positions, std::integer_sequence<unsigned, Positions...>,
                    Arguments...> ||
         ...);

// Only the fields of an aggregate count, because a constructor may copy the data of a view.
template <class Message, class... Arguments>
concept fills_view_with_temporary =
    (owning_temporary<Arguments> || ...) &&
    (is_view_type<Message> ||
     (std::is_aggregate_v<Message> &&
      has_dangling_field<Message, std::make_integer_sequence<unsigned, sizeof...(Arguments)>,
                         Arguments...>));

}  // namespace casty::detail
