/// @file
/// Tests whether a message accepts another value in the place of one of its arguments.
///
/// The other arguments must not make such a test fail, but a number may narrow. So each number is
/// replaced by a placeholder.
#pragma once

#include <type_traits>
#include <utility>

namespace casty::detail {

template <class Argument>
inline constexpr bool is_number = std::is_arithmetic_v<std::remove_cvref_t<Argument>>;

// The preferred placeholder is a constant zero of the argument's own type. It fits a narrower
// number, and a field of class type selects the same constructor as for the argument itself.
template <class Number>
struct constant_zero {
  static constexpr Number value() noexcept { return Number(); }
};

// The placeholder for the remaining cases, such as a `double` for an integer field.
struct any_number {
  template <class Field>
    requires std::is_arithmetic_v<Field>
  operator Field() const noexcept {
    __builtin_unreachable();
  }
};

template <class Value>
struct unknown_value {
  static Value&& value() noexcept { __builtin_unreachable(); }
};

template <class Argument, bool UsesConstants>
using placeholder_for = std::conditional_t<
    is_number<Argument> && UsesConstants, constant_zero<std::remove_cvref_t<Argument>>,
    unknown_value<std::conditional_t<is_number<Argument>, any_number, Argument>>>;

template <class Message, class... Placeholders>
concept takes_placeholders = requires { Message{Placeholders::value()...}; };

template <class Message, class... Arguments>
concept fits_with_constants = std::is_aggregate_v<Message> &&
                              takes_placeholders<Message, placeholder_for<Arguments, true>...>;

template <class Message, class... Arguments>
concept fits_with_converted_numbers =
    fits_with_constants<Message, Arguments...> ||
    takes_placeholders<Message, placeholder_for<Arguments, false>...>;

// True if `Value` can take the place of the argument at `Position`.
template <class Message, class Value, unsigned Position, class Positions, class... Arguments>
inline constexpr bool fits_at = false;
template <class Message, class Value, unsigned Position, unsigned... Positions, class... Arguments>
inline constexpr bool fits_at<Message, Value, Position,
                              std::integer_sequence<unsigned, Positions...>, Arguments...> =
    takes_placeholders<
        Message, std::conditional_t<
                     Positions == Position, unknown_value<Value>,
                     placeholder_for<Arguments, fits_with_constants<Message, Arguments...>>>...>;

}  // namespace casty::detail
