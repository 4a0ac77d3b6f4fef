#include "casty/wire/std_types.hpp"

#include <bitset>
#include <complex>
#include <string>

#include <doctest/doctest.h>

#include "casty/wire/json.hpp"

namespace cereal {

template <class Archive>
void serialize(Archive& /*archive*/, std::bitset<5>& /*bits*/) {}

}  // namespace cereal

namespace std_types_test {

namespace wire = casty::wire;
using casty::from_json, casty::to_json;

struct Switches {
  std::bitset<5> closed;
};
struct Signal {
  std::bitset<3> lines;
  std::complex<float> gain;
};

static_assert(wire::description_of<Signal> ==
              "std_types_test::Signal/1{array<bool,3>,array<f32,2>}");
static_assert(!wire::converted<std::bitset<5>>);

TEST_CASE("wire/std_types: a bitset and a complex number are arrays") {
  const std::string json = R"({"lines":[true,true,false],"gain":[1.5,-2]})";

  const auto signal = from_json<Signal>(json);

  CHECK(signal.lines == 3);
  CHECK(signal.gain.imag() == -2);
  CHECK(to_json(signal) == json);
}

TEST_CASE("wire/std_types: a type cannot have two encodings in one program") {
  using wire::detail::encoded_by, wire::detail::encoding_of;
  wire::byte_buffer bytes;

  wire::encode(bytes, Switches());

  CHECK(encoding_of<std::bitset<5>> == encoded_by::functions);
  CHECK(encoding_of<std::bitset<3>> == encoded_by::std_types);
  CHECK_THROWS_AS(
      wire::detail::note_encoding(encoding_of<std::bitset<3>>, encoded_by::functions, "bitset<3>"),
      casty::error);
}

#if defined(__cpp_lib_expected)
TEST_CASE("wire/std_types: an expected holds its value or its error") {
  using Text = std::expected<std::string, std::string>;
  using Done = std::expected<void, int>;
  static_assert(wire::description_of<Done> == "variant<nothing,i32>");

  CHECK(from_json<Text>(R"({"value":"a"})").value() == "a");
  CHECK(from_json<Text>(R"({"error":"b"})").error() == "b");
  CHECK(to_json(Text("a")) == R"({"value":"a"})");
  CHECK(to_json(from_json<Done>(R"({"value":{}})")) == R"({"value":{}})");
  CHECK(to_json(Done(std::unexpect, 4)) == R"({"error":4})");
}
#endif

}  // namespace std_types_test
