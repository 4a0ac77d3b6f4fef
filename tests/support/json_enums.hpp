/// @file
/// Enums whose JSON has numbers as well as names.
#pragma once

#include <cstdint>

#include "casty/wire/schema.hpp"

namespace json_enums {

// NOLINTBEGIN(readability-identifier-naming, performance-enum-size): types of the user
enum class Currency : std::int16_t { unknown = -1, aud = 36, cad = 124, usd = 840 };
enum class Rights : std::uint8_t { read = 1, write = 2, share = 8, own = 128 };
enum class Mode : std::uint8_t { none, in, out };
enum class Level : std::uint8_t { low, middle, high };
enum class Size : std::int32_t { small, large };
enum class Numbered : std::uint16_t { first, last = 999 };
enum class Wide : std::int64_t { near, far = INT64_MAX };
enum class Toggle : bool { off, on };
// No code may name these enumerators, because clang would then instantiate them for that code.
template <class Item>
struct Box {
  enum class Kind : std::uint8_t { flat, tall };
};
// NOLINTEND(readability-identifier-naming, performance-enum-size)

constexpr Mode operator|(Mode left, Mode right) {
  return static_cast<Mode>(static_cast<unsigned>(left) | static_cast<unsigned>(right));
}

}  // namespace json_enums

template <>
struct casty::schema<json_enums::Size> {
  static constexpr bool names_only = true;
};
template <>
struct casty::schema<json_enums::Numbered> {
  static constexpr bool names_only = false;
};
