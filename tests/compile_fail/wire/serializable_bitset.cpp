// expect: casty::wire: a field cannot be serialized*include casty/wire/std_types.hpp
// expect-note: cannot_be_serialized<Value, casty::field<1>, std::bitset<8>
#include <bitset>

#include "casty/wire/codec.hpp"

#ifdef CASTY_CONTROL
#include "casty/wire/std_types.hpp"
#endif

struct Value {
  std::bitset<8> lines;
};

void store(casty::wire::byte_buffer& to, const Value& value) {
  casty::wire::encode_stored(to, value);
}
