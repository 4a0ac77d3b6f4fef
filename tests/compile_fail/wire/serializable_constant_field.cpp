// expect: casty::wire: a field cannot be read, because it is const
// expect-note: field_cannot_be_assigned<Named, casty::field<2>, const std::
#include "casty/wire/codec.hpp"

struct Named {
  int id;
#ifdef CASTY_CONTROL
  std::string name;
#else
  const std::string name;
#endif
};

void store(casty::wire::byte_buffer& to, const Named& value) {
  casty::wire::encode_stored(to, value);
}
