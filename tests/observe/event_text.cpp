#include "observe/event_text.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/journal.hpp"

namespace event_text_test {

using casty::observe::decode_by_schema;

enum class shade : std::uint8_t { red, green };
struct Empty {};
struct Tree {
  std::int8_t value;
  std::vector<Tree> children;
};
struct Everything {
  bool flag;
  char letter;
  std::int64_t number;
  double real;
  float infinite;
  std::string text;
  shade color;
  std::optional<std::uint16_t> present;
  std::optional<std::uint16_t> absent;
  std::variant<std::monostate, std::string> choice;
  std::vector<bool> flags;
  std::set<std::int32_t> numbers;
  std::map<std::string, Empty> table;
  std::array<std::uint8_t, 2> pair;
  std::tuple<std::uint64_t, std::string> both;
  std::chrono::milliseconds time;
  Tree tree;
};
struct Pointing {
  std::unique_ptr<std::int32_t> target;
};

casty::stored_value everything() {
  return casty::stored_value::of(Everything{true,
                                            'x',
                                            -5,
                                            0.1,
                                            std::numeric_limits<float>::infinity(),
                                            "a\"\n",
                                            shade::green,
                                            7,
                                            {},
                                            "chosen",
                                            {true, false},
                                            {2, 1},
                                            {{"key", {}}},
                                            {3, 4},
                                            {UINT64_MAX, "last"},
                                            std::chrono::milliseconds(250),
                                            {1, {{2, {}}}}});
}

std::string decoded(const casty::stored_value& stored) {
  return decode_by_schema(stored.type.label(), stored.bytes).value_or("opaque");
}

TEST_CASE("observe/event_text: each kind of field is decoded by the schema alone") {
  CHECK(decoded(everything()) ==
        R"([true,"x",-5,0.1,"inf","a\"\\n",1,7,null,"chosen",[true,false],[1,2],[["key",[]]],)"
        R"([3,4],[18446744073709551615,"last"],250,[1,[[2,[]]]]])");
  CHECK(decoded(casty::stored_value::of(Pointing{std::make_unique<std::int32_t>(1)})) == "[1]");
  const std::array bytes{std::byte{1}, std::byte{9}};
  CHECK(decode_by_schema({"Named", 1, "Named/1{count=u8}"}, bytes) == R"({"count":9})");
}

TEST_CASE("observe/event_text: the names of the program serve for other fields of one version") {
  const std::array names{casty::wire::detail::as_named<Tree>};
  const auto fields = [&](std::uint32_t version, const char* schema, std::string_view bytes) {
    const std::string_view name = casty::wire::label_of<Tree>.name;
    const std::string json =
        casty::observe::value_json({name, version, schema}, std::as_bytes(std::span(bytes)), names);
    const std::size_t begin = json.find("\"fields\":") + 9;
    return json.substr(begin, json.find(",\"bytes\"") - begin);
  };

  CHECK(fields(1, "T/1{i8}", "\1\7") == R"({"value":7})");
  CHECK(fields(1, "T/1{i8,list<T/1^>,bool}", {"\3\7\0\1", 4}) ==
        R"({"value":7,"children":[],"3":true})");
  CHECK(fields(2, "T/2{i8}", "\1\7") == "[7]");
}

TEST_CASE("observe/event_text: a value whose form the schema does not state is not decoded") {
  for (const char* const schema : {"Own/1*", "", "Open/1{", "array<nothing,99999999999999>"}) {
    CHECK_FALSE(decode_by_schema({{}, 1, schema}, {}).has_value());
  }
}

TEST_CASE("observe/event_text: damaged bytes and schemas end with an error or a value") {
  const casty::stored_value stored = everything();
  for (std::size_t size = 0; size < stored.bytes.size(); ++size) {
    CHECK_THROWS_AS((void)decode_by_schema(stored.type.label(), {stored.bytes.data(), size}),
                    casty::error);
  }
  std::mt19937 random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string schema(stored.type.label().description);
    std::vector<std::byte> bytes = stored.bytes;
    schema[random() % schema.size()] = schema[random() % schema.size()];
    bytes[random() % bytes.size()] = static_cast<std::byte>(random());
    try {
      CHECK(decode_by_schema({{}, 1, schema}, bytes) != "");
    } catch (const casty::error& failed) {
      CHECK(failed.code() == casty::errc::corrupt);
    }
  }
}

}  // namespace event_text_test
