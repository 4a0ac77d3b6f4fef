// expect: casty::wire: a field cannot be serialized
// expect-note: <Frame, casty::field<2>, casty::nested<Flags, casty::field<1>, casty::bit_field
#include "casty/wire/codec.hpp"

struct Flags {
#ifdef CASTY_CONTROL
  unsigned mode;
#else
  unsigned mode : 3;
#endif
};
struct Frame {
  int id;
  Flags flags;
};

void store(casty::wire::byte_buffer& to, const Frame& value) {
  casty::wire::encode_stored(to, value);
}
