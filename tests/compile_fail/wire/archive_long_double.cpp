// expect: casty::wire: a serialization function uses a number whose format depends on the platform
// expect-note: number_is_not_portable<long double>
// lines: g++ 20 clang 43
#include "casty/wire/codec.hpp"

struct Measured {
#ifdef CASTY_CONTROL
  double value = 0;
#else
  long double value = 0;
#endif
  void serialize(auto& archive) { archive(value); }
};

Measured copy(casty::wire::byte_buffer& bytes) {
  casty::wire::encode(bytes, Measured{});
  return casty::wire::decode<Measured>(bytes.view());
}
