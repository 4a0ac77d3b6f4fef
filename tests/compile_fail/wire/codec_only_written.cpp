// expect: cannot_be_read_back*Named*cannot be read back
// lines: g++ 25 clang 30
// flags: -Werror=deprecated-declarations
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
