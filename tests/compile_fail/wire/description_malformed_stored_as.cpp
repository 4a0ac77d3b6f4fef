// expect: stored_as_is_ignored*Value*the specialization is ignored
// lines: g++ 31 clang 49
// flags: -Werror=deprecated-declarations
#include "casty/wire/codec.hpp"

struct Value {
  int id;
};
template <>
struct casty::stored_as<Value> {
  static int to_stored(const Value& value) { return value.id; }
#ifdef CASTY_CONTROL
  static Value from_stored(int id) { return {id}; }
#endif
};

void store(casty::wire::byte_buffer& to, const Value& value) {
  casty::wire::encode_stored(to, value);
}
