// A journal of a user may serialize whole events, with a `stored_as` for their types.
#include "casty/persistence/journal.hpp"

#include <cstddef>
#include <string>
#include <vector>

#include <doctest/doctest.h>

template <>
struct casty::stored_as<casty::stored_type> {
  static std::string to_stored(const stored_type& type) { return std::string(type.label().name); }
  static stored_type from_stored(const std::string& name) { return stored_type({name, 1, name}); }
};

namespace {

TEST_CASE("releases/serialized_events: a stored_value keeps the schema and the bytes of 0.5") {
  const casty::stored_value whole = casty::stored_value::of(casty::stored_value::of(true));

  const auto read =
      casty::wire::decode_stored<casty::stored_value>(whole.type.label(), whole.bytes);

  CHECK(std::string(whole.type.label().description) ==
        "casty::stored_value/1{text,list<enum<u8>>}");
  CHECK(std::string(reinterpret_cast<const char*>(whole.bytes.data()), whole.bytes.size()) ==
        "\2\4bool\1\1");
  CHECK(read.bytes == std::vector{std::byte{1}});
}

}  // namespace
