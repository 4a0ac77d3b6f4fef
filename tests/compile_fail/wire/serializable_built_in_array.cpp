// expect: casty::wire: a field cannot be serialized
// expect-note: cannot_be_serialized<Measured, casty::field<2>, casty::built_in_array>
#include <array>

#include "casty/wire/codec.hpp"

struct Measured {
  int number;
#ifdef CASTY_CONTROL
  std::array<double, 3> values;
#else
  double values[3];
#endif
};

void write(casty::wire::byte_buffer& to) { casty::wire::encode(to, Measured{}); }
