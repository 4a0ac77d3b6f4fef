// expect: casty::wire: a field cannot be serialized*BOOST_HANA_ADAPT_STRUCT
// expect-note: cannot_be_serialized<Value, casty::field<2>, casty::anonymous_struct>
#include <boost/hana/adapt_struct.hpp>

#include "casty/wire/codec.hpp"

struct Value {
  int id;
  __extension__ struct {
    int x;
    int y;
  };
};
#ifdef CASTY_CONTROL
BOOST_HANA_ADAPT_STRUCT(Value, id, x, y);
#endif

void store(casty::wire::byte_buffer& to, const Value& value) {
  casty::wire::encode_stored(to, value);
}
