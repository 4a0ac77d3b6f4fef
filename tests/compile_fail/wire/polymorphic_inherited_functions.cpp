// expect: casty::wire: a class inherits its serialization
// expect-note: only_the_base_is_serialized<*FlatFee
// lines: g++ 35 clang 45
#include <memory>

#include "casty/wire/codec.hpp"

struct Fee {
  virtual ~Fee() = default;
  template <class Archive>
  void serialize(Archive& archive) {
    archive(currency);
  }
  int currency = 0;
};
struct FlatFee : Fee {
#ifndef CASTY_CONTROL
  int cents = 0;  // in the padding of the base
#endif
};
CEREAL_REGISTER_TYPE(FlatFee)
CEREAL_REGISTER_POLYMORPHIC_RELATION(Fee, FlatFee)

void store(casty::wire::byte_buffer& to, const std::unique_ptr<Fee>& fee) {
  casty::wire::encode_stored(to, fee);
}
