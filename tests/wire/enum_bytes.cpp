// The JSON of enums with functions for cereal.
#include "wire/enum_bytes.hpp"

#include <string>
#include <type_traits>
#include <vector>

#include <doctest/doctest.h>

#include "casty/wire/json.hpp"
#include "support/enum_types.hpp"
#include "wire/json_writer.hpp"

namespace enum_bytes_test {

namespace wire = casty::wire;
using namespace enum_types;

struct Colors {
  std::vector<AsText> texts;
  Reversed reversed = {};
  Split split = {};
  Nameless level = Nameless::above;
  int after = 0;

  friend bool operator==(const Colors&, const Colors&) = default;
};

static_assert(!std::is_void_v<wire::detail::json_complaint<Versioned>>);
static_assert(!std::is_void_v<wire::detail::json_complaint<OnlySaved>>);

TEST_CASE("wire/enum_bytes: an enum with functions has the JSON of any other enum") {
  const Colors colors{
      {AsText::green, AsText::red}, Reversed::red, Split::green, Nameless::below, 7};

  const std::string json = casty::to_json(colors);

  CHECK(json ==
        R"({"texts":["green","red"],"reversed":"red","split":"green","level":-300,"after":7})");
  CHECK(casty::from_json<Colors>(json) == colors);
}

TEST_CASE("wire/enum_bytes: from_json accepts a number only if the functions preserve it") {
  CHECK(casty::from_json<Unchanged>("1000") == Unchanged::infrared);
  CHECK_THROWS_AS((void)casty::from_json<AsText>("1000"), casty::json_error);
  CHECK_THROWS_AS((void)casty::from_json<Reversed>("1000"), casty::json_error);
  CHECK_THROWS_AS((void)casty::from_json<Nameless>("5"), casty::json_error);
}

TEST_CASE("wire/enum_bytes: bytes that the functions cannot read are not shown as a value") {
  wire::byte_buffer bytes;
  wire::encode(bytes, std::string("TAN"));
  const wire::form& refusing = *wire::detail::forms_of<AsText>().root();
  const wire::form& unreadable = *wire::detail::forms_of<OnlySaved>().root();

  CHECK_THROWS_AS((void)wire::write_json(refusing, bytes.view(), {}), casty::error);
  CHECK_FALSE(wire::write_json(unreadable, bytes.view(), {}).has_value());
}

}  // namespace enum_bytes_test
