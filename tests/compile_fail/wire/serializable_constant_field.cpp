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

Named restore(casty::byte_view from) { return casty::wire::decode<Named>(from); }
