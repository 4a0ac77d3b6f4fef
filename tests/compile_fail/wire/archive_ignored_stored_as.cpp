// expect: casty::stored_as: other functions write this type
// expect-note: stored_as_is_ignored<std::deque<char>
// lines: g++ 24 clang 34
#include <deque>
#include <string>

#include "casty/wire/codec.hpp"

template <>
struct casty::stored_as<std::deque<char>> {
#ifdef CASTY_CONTROL
  static constexpr bool replaces_functions = true;
#endif
  static std::string to_stored(const std::deque<char>& keys) { return {keys.begin(), keys.end()}; }
  static std::deque<char> from_stored(const std::string& text) {
    return {text.begin(), text.end()};
  }
};

void encode(casty::wire::byte_buffer& to) { casty::wire::encode(to, std::deque<char>{}); }
