// expect: casty::wire: the adaptation for Boost.Hana repeats a name
// expect-note: adapted_name_is_ambiguous<*Value
// lines: g++ 25 clang 30
#include <boost/hana/adapt_struct.hpp>

#include "casty/wire/codec.hpp"

struct Value {
  int x;
  int y;
};
#ifdef CASTY_CONTROL
BOOST_HANA_ADAPT_STRUCT(Value, x, y);
#else
BOOST_HANA_ADAPT_STRUCT(Value, x, x);
#endif

void store(casty::wire::byte_buffer& to, const Value& value) {
  casty::wire::encode_stored(to, value);
}
