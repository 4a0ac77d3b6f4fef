// expect: only_the_base_is_serialized*Path*its own fields are lost
// lines: g++ 25 clang 30
// flags: -Werror=deprecated-declarations
#include "casty/wire/codec.hpp"

struct Path : std::vector<int> {
#ifndef CASTY_CONTROL
  int length = 0;
#endif
};

void store(casty::wire::byte_buffer& to, const Path& value) {
  casty::wire::encode_stored(to, value);
}
