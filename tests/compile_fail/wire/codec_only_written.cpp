// expect: casty::wire::encode_stored: the type has a const field
// expect-note: cannot_be_read_back<*Named
// lines: g++ 25 clang 30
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
static_assert(casty::wire::label_of<Named>.name == "Named");
