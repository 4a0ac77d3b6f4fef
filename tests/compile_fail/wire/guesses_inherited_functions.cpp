// expect: casty::wire: a class inherits its serialization
// expect-note: only_the_base_is_serialized<*Path
// lines: g++ 25 clang 30
#include "casty/wire/codec.hpp"

struct Path : std::vector<int> {
#ifndef CASTY_CONTROL
  int length = 0;
#endif
};

void store(casty::wire::byte_buffer& to, const Path& value) {
  casty::wire::encode_stored(to, value);
}
