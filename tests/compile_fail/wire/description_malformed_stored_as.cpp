// expect: casty::stored_as: the specialization is ignored
// expect-note: stored_as_is_ignored<*Value
// lines: g++ 31 clang 49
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
