// expect: adapted_name_is_ambiguous*Value*repeats a name
// lines: g++ 25 clang 30
// flags: -Werror=deprecated-declarations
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
