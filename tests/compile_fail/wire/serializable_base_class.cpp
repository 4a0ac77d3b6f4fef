// expect: casty::wire: a field cannot be serialized
// expect-note: cannot_be_serialized<Renamed, casty::field<1>, casty::base_class>
#include <string>

#include "casty/wire/codec.hpp"

struct Numbered {
  int number;
};
#ifdef CASTY_CONTROL
struct Renamed {
  Numbered base;
  std::string name;
};
#else
struct Renamed : Numbered {
  std::string name;
};
#endif

void write(casty::wire::byte_buffer& to) { casty::wire::encode(to, Renamed{}); }
