/// @file
/// Builds a message in place from the values of its fields: `ref.tell<Deposit>(100)`.
///
/// Numbers must not narrow, as in `Deposit{100}`. A function cannot see whether its argument is a
/// constant, so these rules apply:
///
/// - A variable converts if the field's type can hold all values of the variable's type: an `int`
///   converts to `long` and `double`, but not to `unsigned` and `float`.
/// - Any other number may be a constant. An `int` converts to all number types except `bool`, a
///   `double` to floating-point types, and other integers to types of at least their size. If the
///   value does not fit, the call throws.
/// - All other conversions between numbers are compile errors.
///
/// A `std::optional` of a number has the rules of that number.
#pragma once

#include <limits>
#include <new>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/detail/field_probes.hpp"
#include "casty/meta/initializers.hpp"
#include "casty/meta/type_name.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a message that cannot be built from these arguments, as in `Message{…}`.
template <class Message, class... Arguments>
struct arguments_do_not_fit_the_fields_of : detail::diagnostic {
  static_assert(detail::is_free_of<arguments_do_not_fit_the_fields_of>,
                "casty::actor_ref: the arguments do not initialize the fields of the message; pass "
                "a value of each field's type, in order, and leave out the reply_to of an ask");
};

// diagnostic
/// Diagnostic for a number whose field cannot hold all values of the number's type.
template <class Message, class Number>
struct number_may_not_fit_the_field_of : detail::diagnostic {
  static_assert(detail::is_free_of<number_may_not_fit_the_field_of>,
                "casty::actor_ref: the number may not fit the field of the message; convert it "
                "with static_cast, or give the field a wider type");
};

namespace detail {

// Throws `casty::error` with `errc::bad_argument`.
[[noreturn]] void throw_unfit_number(std::string_view message, std::string_view field,
                                     double number);

template <class Argument>
inline constexpr bool is_variable =
    std::is_lvalue_reference_v<Argument> && !std::is_const_v<std::remove_reference_t<Argument>>;

template <class Number, class Field>
inline constexpr bool is_wider =
    std::numeric_limits<Field>::digits >= std::numeric_limits<Number>::digits &&
    (std::is_signed_v<Field> || !std::is_signed_v<Number>) &&
    (std::is_floating_point_v<Field> || !std::is_floating_point_v<Number>);

template <class Number, class Field>
inline constexpr bool is_for_constants =
    std::is_same_v<Number, int> ||
    (std::is_same_v<Number, double> && std::is_floating_point_v<Field>) ||
    (std::is_integral_v<Number> &&
     (std::is_floating_point_v<Field> || sizeof(Number) <= sizeof(Field)));

// The cast of a floating-point number beyond the range of an integer would be undefined. Both
// bounds are powers of two or 0, so they are exact. `long double` would not be on all platforms.
template <class Integer, class Real>
[[nodiscard]] constexpr bool is_in_range(Real number) noexcept {
  constexpr auto half_of_end = (std::numeric_limits<Integer>::max() / 2) + 1;
  return number >= static_cast<Real>(std::numeric_limits<Integer>::lowest()) &&
         number < static_cast<Real>(half_of_end) * 2;
}

template <class Field, class Number>
[[nodiscard]] constexpr bool keeps_value(Number number) noexcept {
  if constexpr (std::is_floating_point_v<Number>) {  // then so is `Field`
    const auto is_finite = [](auto value) { return value - value == 0; };
    return is_finite(static_cast<Field>(number)) || !is_finite(number);
  } else if constexpr (std::is_floating_point_v<Field>) {
    const auto rounded = static_cast<Field>(number);
    return detail::is_in_range<Number>(rounded) && static_cast<Number>(rounded) == number;
  } else {
    const auto converted = static_cast<Field>(number);
    return static_cast<Number>(converted) == number && (converted > Field()) == (number > Number());
  }
}

// Converts a number, or throws if this would change its value.
template <class Message, class Field, class Number>
[[nodiscard]] Field checked_number(Number number) {
  if constexpr (!is_wider<Number, Field>) {
    if (!detail::keeps_value<Field>(number)) [[unlikely]] {
      detail::throw_unfit_number(meta::type_name<Message>, meta::type_name<Field>,
                                 static_cast<double>(number));
    }
  }
  return static_cast<Field>(number);
}

// Converts to the number type of the field that it initializes.
template <class Message, class Argument>
struct field_number {
  using number = std::remove_cvref_t<Argument>;

  template <class Field>
    requires std::is_arithmetic_v<Field> && (!std::is_same_v<Field, bool>) &&
             (is_wider<number, Field> ||
              (!is_variable<Argument> && is_for_constants<number, Field>))
  operator Field() const {
    return detail::checked_number<Message, Field>(value);
  }

  number value;
};

// The constructor of a `std::optional` takes any number, so braces do not refuse one that narrows.
// This probe converts only to an optional of such a number type.
template <class Number>
struct narrowing_probe {
  template <template <class> class Optional, class Field>
    requires std::is_arithmetic_v<Field> && (!is_wider<Number, Field>) &&
             requires(Optional<Field>& optional) { optional.has_value(); }
  operator Optional<Field>() const noexcept {
    __builtin_unreachable();
  }
};
// Only a field that takes anything, such as a `std::any`, takes this one.
struct useless_probe {};

template <class Message, class Argument, unsigned Position, class Positions, class... Arguments>
concept narrows_into_optional = is_number<Argument> &&
                                fits_at<Message, narrowing_probe<std::remove_cvref_t<Argument>>,
                                        Position, Positions, Arguments...> &&
                                !fits_at<Message, useless_probe, Position, Positions, Arguments...>;

template <class Message, class Positions, class... Arguments>
inline constexpr bool has_narrowed_optional = false;
template <class Message, unsigned... Positions, class... Arguments>
inline constexpr bool
    has_narrowed_optional<Message, std::integer_sequence<unsigned, Positions...>, Arguments...> =
        (narrows_into_optional<Message, Arguments, Positions,
                               std::integer_sequence<unsigned, Positions...>, Arguments...> ||
         ...);

template <class Message, class... Arguments>
concept fits_unconverted =
    meta::initialized_by<Message, Arguments...> &&
    !(std::is_aggregate_v<Message> && (is_number<Arguments> || ...) &&
      has_narrowed_optional<Message, std::make_integer_sequence<unsigned, sizeof...(Arguments)>,
                            Arguments...>);

// Passes the argument for the field at `Position`; converts it only if it would narrow.
template <class Message, unsigned Position, class... Arguments, class Argument>
constexpr decltype(auto) pass_field(Argument&& argument) {
  using positions = std::make_integer_sequence<unsigned, sizeof...(Arguments)>;
  using converted = field_number<Message, Argument>;
  if constexpr (!is_number<Argument> ||
                (fits_at<Message, Argument, Position, positions, Arguments...> &&
                 !narrows_into_optional<Message, Argument, Position, positions, Arguments...>)) {
    return static_cast<Argument&&>(argument);
  } else if constexpr (fits_at<Message, converted, Position, positions, Arguments...>) {
    return converted{argument};
  } else {
    number_may_not_fit_the_field_of<Message, std::remove_cvref_t<Argument>>::see();
    return any_number{};  // prevents a second error
  }
}

// Elements of an array are passed one by one, without braces, and bit fields are initialized with
// whole numbers. Both would give warnings.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-braces"
#pragma GCC diagnostic ignored "-Wconversion"
template <class Message, class... Arguments>
inline constexpr bool is_built_without_throw = false;
template <class Message, class... Arguments>
  requires fits_unconverted<Message, Arguments...>
inline constexpr bool is_built_without_throw<Message, Arguments...> =
    noexcept(Message{std::declval<Arguments>()...});

template <class Message, unsigned... Positions, class... Arguments>
void build_with_numbers(void* storage, std::integer_sequence<unsigned, Positions...>,
                        Arguments&&... arguments) {
  ::new (storage) Message{
      detail::pass_field<Message, Positions, Arguments...>(std::forward<Arguments>(arguments))...};
}

template <class Message, class... Arguments>
[[gnu::always_inline]] inline void build_message(void* storage, Arguments&&... arguments) noexcept(
    is_built_without_throw<Message, Arguments...>) {
  if constexpr (fits_unconverted<Message, Arguments...>) {
    ::new (storage) Message{std::forward<Arguments>(arguments)...};
  } else if constexpr (fits_with_converted_numbers<Message, Arguments...>) {
    detail::build_with_numbers<Message>(
        storage, std::make_integer_sequence<unsigned, sizeof...(Arguments)>{},
        std::forward<Arguments>(arguments)...);
  } else {
    arguments_do_not_fit_the_fields_of<Message, std::remove_cvref_t<Arguments>...>::see();
  }
}
#pragma GCC diagnostic pop

}  // namespace detail

}  // namespace casty
