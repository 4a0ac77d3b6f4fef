// expect: field_is_not_adapted*Point*leaves out a field, which is lost
// lines: g++ 25 clang 30
// flags: -Werror=deprecated-declarations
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
