// expect: casty::wire: the state of a container
// expect-note: comparator_is_not_serialized<*Scores*casty::field<1>
// lines: g++ 25 clang 30
#include "casty/wire/codec.hpp"

struct Scores {
#ifdef CASTY_CONTROL
  std::set<int> best;
#else
  std::set<int, bool (*)(int, int)> best;
#endif
};

void store(casty::wire::byte_buffer& to, const Scores& value) {
  casty::wire::encode_stored(to, value);
}
