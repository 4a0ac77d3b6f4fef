// expect: casty::schema: an upcast that is overloaded
// expect-note: upcast_is_ignored<*Value
// lines: g++ 25 clang 30
#include "casty/wire/codec.hpp"

struct Old {};
struct Value {};
template <>
struct casty::schema<Value> {
  static constexpr std::string_view name = "Old";
  static constexpr std::uint32_t version = 2;
  static Value upcast(const Old& /*older*/) { return {}; }
#ifndef CASTY_CONTROL
  static Value upcast(int /*oldest*/) { return {}; }
#endif
};

Value restore(casty::byte_view bytes) {
  return casty::wire::decode_stored<Value>(casty::wire::label_of<Old>, bytes);
}
