/// @file
/// Detects a view in a message or a reply. The receiver would read it later, when its data may have
/// changed, or may be destroyed.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/meta/initializers.hpp"
#include "casty/meta/type_name.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a message or reply that is a `std::string_view` or `std::span`, or has such a
/// field.
template <class Message>
struct message_contains_a_view : detail::diagnostic {
  static_assert(detail::is_free_of<message_contains_a_view>,
                "casty::actor_ref: the message or reply has a view, whose data may change before "
                "the receiver reads it; use std::string or std::vector, or wrap the view of a "
                "constant in a class");
};

namespace detail {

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

// Like `meta::any_value`, but it does not become a view.
struct any_but_view {
  template <class Field>
    requires(!is_view_type<Field>)
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }
  template <class Field>
    requires is_view_type<Field>
  operator Field() const&& = delete;
};

// A field with an unconstrained constructor template gets a value of its own type.
template <class Value>
using without_views =
    std::conditional_t<std::is_same_v<Value, meta::any_value>, any_but_view, Value>;

template <class Message, class Values,
          class Positions = std::make_integer_sequence<unsigned, Values::count>>
inline constexpr bool needs_a_view = false;
template <class Message, class Values, unsigned... Positions>
  requires(Values::count != meta::uncountable)
inline constexpr bool needs_a_view<Message, Values, std::integer_sequence<unsigned, Positions...>> =
    !meta::detail::fits_into<Message, without_views<typename Values::template at<Positions>>...>;

// The views in casty's own events, such as `dead_letter`, are those of constants.
template <class Message>
inline constexpr bool is_own_event =
    meta::detail::pretty<Message>().starts_with("casty::") &&
    meta::detail::pretty<Message>().find('<') == std::string_view::npos;

// Only the fields of an aggregate count, because a constructor may copy the data of a view. The
// test of the size spares most messages the counting of their fields.
template <class Message>
concept has_view =
    is_view_type<Message> ||
    (sizeof(Message) >= sizeof(std::string_view) && std::is_aggregate_v<Message> &&
     needs_a_view<Message, meta::detail::initializers_of<Message>> && !is_own_event<Message>);

}  // namespace detail

}  // namespace casty
