// expect: casty::wire: a field cannot be read, because its type has no default
// expect-note: field_needs_a_default_constructor<Priced, casty::field<2>, Money>
#include "casty/wire/codec.hpp"

struct Money {
  explicit Money(long given) : cents(given) {}
#ifdef CASTY_CONTROL
  Money() = default;
#endif
  void serialize(auto& archive) { archive(cents); }

  long cents = 0;
};
struct Priced {
  int item;
  Money price;
};

void store(casty::wire::byte_buffer& bytes) { casty::wire::encode(bytes, Priced{1, Money(2)}); }
