// expect: casty::wire: the adaptation for Boost.Hana leaves out a field
// expect-note: field_is_not_adapted<*Point
// lines: g++ 25 clang 30
#include <boost/hana/adapt_struct.hpp>

#include "casty/wire/codec.hpp"

struct Point {
  int x;
#ifndef CASTY_CONTROL
  int y;
#endif
};
BOOST_HANA_ADAPT_STRUCT(Point, x);

void store(casty::wire::byte_buffer& to, const Point& value) {
  casty::wire::encode_stored(to, value);
}
