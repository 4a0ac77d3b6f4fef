/// @file
/// A `casty::stored_as` for `std::bitset`, `std::complex` and, with C++23, `std::expected`.
///
/// No other header includes this one, so a program may have its own specializations instead. A type
/// that has functions for cereal keeps them, and its bytes. A program does not start if only some
/// of its sources see those functions.
///
/// Includes cereal.
#pragma once

#include <array>
#include <bitset>
#include <complex>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <version>
#if defined(__cpp_lib_expected)
#include <expected>
#endif

#include "casty/meta/copyable.hpp"
#include "casty/wire/detail/one_encoding.hpp"
#include "casty/wire/probing.hpp"
#include "casty/wire/schema.hpp"

namespace casty {

namespace wire::detail {

template <class Type>
void note_std_type() noexcept {
  (void)&encoding_note<Type, encoded_by::std_types>;
}

}  // namespace wire::detail

/// One `bool` for each bit, from bit 0. The schema contains the number of bits.
template <std::size_t Count>
  requires(!wire::known_to_cereal<std::bitset<Count>>)
struct stored_as<std::bitset<Count>> {
  static std::array<bool, Count> to_stored(const std::bitset<Count>& bits) noexcept {
    wire::detail::note_std_type<std::bitset<Count>>();
    std::array<bool, Count> flags = {};
    for (std::size_t at = 0; at != Count; ++at) {
      flags[at] = bits[at];
    }
    return flags;
  }
  static std::bitset<Count> from_stored(const std::array<bool, Count>& flags) noexcept {
    wire::detail::note_std_type<std::bitset<Count>>();
    std::bitset<Count> bits;
    for (std::size_t at = 0; at != Count; ++at) {
      bits[at] = flags[at];
    }
    return bits;
  }
};
template <std::size_t Count>
  requires(!wire::known_to_cereal<std::bitset<Count>>)
struct schema<std::bitset<Count>> {
  static constexpr std::string_view name = "std::bitset";
};

/// The real part, followed by the imaginary part.
template <class Number>
  requires(!wire::known_to_cereal<std::complex<Number>>)
struct stored_as<std::complex<Number>> {
  static std::array<Number, 2> to_stored(const std::complex<Number>& number) {
    wire::detail::note_std_type<std::complex<Number>>();
    return {number.real(), number.imag()};
  }
  static std::complex<Number> from_stored(const std::array<Number, 2>& parts) {
    wire::detail::note_std_type<std::complex<Number>>();
    return {parts[0], parts[1]};
  }
};
template <class Number>
  requires(!wire::known_to_cereal<std::complex<Number>>)
struct schema<std::complex<Number>> {
  static constexpr std::string_view name = "std::complex";
};

#if defined(__cpp_lib_expected)

namespace wire::detail {

// Gives an alternative the label "value" or "error" in JSON, even if both have the same type.
template <class Part, bool IsValue>
struct expected_part {
  Part content;
};

template <class Part>
concept copied_part =
    std::is_void_v<Part> || (std::is_copy_constructible_v<Part> && meta::is_copyable<Part>);

}  // namespace wire::detail

template <class Part, bool IsValue>
struct stored_as<wire::detail::expected_part<Part, IsValue>> {
  using labeled = wire::detail::expected_part<Part, IsValue>;

  static const Part& to_stored(const labeled& part) noexcept { return part.content; }
  static labeled from_stored(Part content) { return {std::move(content)}; }
};
template <class Part, bool IsValue>
struct schema<wire::detail::expected_part<Part, IsValue>> {
  static constexpr std::string_view name = IsValue ? "value" : "error";
};

/// The schema and the bytes of `std::variant<Value, Error>`, with `std::monostate` for `void`.
template <wire::detail::copied_part Value, wire::detail::copied_part Error>
  requires(!wire::known_to_cereal<std::expected<Value, Error>>)
struct stored_as<std::expected<Value, Error>> {
  using value_part =
      wire::detail::expected_part<std::conditional_t<std::is_void_v<Value>, std::monostate, Value>,
                                  true>;
  using error_part = wire::detail::expected_part<Error, false>;
  using stored = std::variant<value_part, error_part>;
  using expected = std::expected<Value, Error>;

  static stored to_stored(const expected& outcome) {
    wire::detail::note_std_type<expected>();
    if (!outcome.has_value()) {
      return error_part{outcome.error()};
    }
    if constexpr (std::is_void_v<Value>) {
      return value_part{};
    } else {
      return value_part{*outcome};
    }
  }
  static expected from_stored(stored parts) {
    wire::detail::note_std_type<expected>();
    if (parts.index() == 1) {
      return expected(std::unexpect, std::move(std::get<1>(parts).content));
    }
    if constexpr (std::is_void_v<Value>) {
      return expected();
    } else {
      return expected(std::in_place, std::move(std::get<0>(parts).content));
    }
  }
};
template <class Value, class Error>
  requires(!wire::known_to_cereal<std::expected<Value, Error>>)
struct schema<std::expected<Value, Error>> {
  static constexpr std::string_view name = "std::expected";
};

#endif

}  // namespace casty
