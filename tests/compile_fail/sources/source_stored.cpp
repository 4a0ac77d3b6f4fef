// expect: casty::wire: a field cannot be serialized
// expect-note: cannot_be_serialized<Uploaded, casty::field<1>, casty::source<int>
#include <optional>

#include "casty/sources.hpp"
#include "casty/wire/codec.hpp"

struct Uploaded {
#ifdef CASTY_CONTROL
  std::optional<int> numbers;
#else
  std::optional<casty::source<int> > numbers;
#endif
};

void store(casty::wire::byte_buffer& to) { casty::wire::encode_stored(to, Uploaded{}); }
