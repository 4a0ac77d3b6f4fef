// expect: casty::stored_as: an enum with a fixed type
// expect-note: stored_as_is_ignored<*Color
// lines: g++ 31 clang 49
#include "casty/wire/codec.hpp"

#ifdef CASTY_CONTROL
enum Color { red };  // NOLINT(performance-enum-size,readability-identifier-naming)
#else
enum class Color : std::uint8_t { red };
#endif
template <>
struct casty::stored_as<Color> {
  static std::string to_stored(Color /*color*/) { return "red"; }
  static Color from_stored(const std::string& /*text*/) { return Color::red; }
};

void store(casty::wire::byte_buffer& to, const Color& value) {
  casty::wire::encode_stored(to, value);
}
