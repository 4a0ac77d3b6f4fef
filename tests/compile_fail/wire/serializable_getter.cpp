// expect: casty::wire: a field cannot be read, because its accessor for Boost.Hana returns a copy
// expect-note: accessor_is_read_only<Value, casty::field<1>, int>
#include <boost/hana/adapt_adt.hpp>

#include "casty/wire/codec.hpp"

struct Value {
  int id;
};
#ifdef CASTY_CONTROL
BOOST_HANA_ADAPT_ADT(Value, (id, [](auto& self) -> auto& { return self.id; }));
#else
BOOST_HANA_ADAPT_ADT(Value, (id, [](const Value& self) { return self.id; }));
#endif

Value restore(casty::byte_view from) { return casty::wire::decode<Value>(from); }
