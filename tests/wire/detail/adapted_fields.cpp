#include "casty/wire/detail/adapted_fields.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <boost/hana/adapt_adt.hpp>
#include <boost/hana/define_struct.hpp>

#include "casty/wire/json.hpp"
#include "casty/wire/schema_lock.hpp"
#include "support/adapted_types.hpp"

// NOLINTBEGIN(modernize-avoid-c-arrays)
namespace adapted_fields_test {

template <std::size_t Length>
struct Text {
  using letters = char[Length];
  BOOST_HANA_DEFINE_STRUCT(Text, (letters, text));
};
struct Flags {
  bool flags[2][1];
};
struct [[gnu::packed]] Packed {
  char kind;
  std::int64_t amount;
  std::int32_t pair[2];
};
struct Constant {
  const int id = 1;
};
struct Getter {
  int id;
};
struct Single {
  int ids[1];
};

// It can only be moved, and has no default constructor.
struct Coin {
  explicit Coin(int value) : cents(std::make_unique<int>(value)) {}
  std::unique_ptr<int> cents;
};
struct Purse {
  Coin spare;
};
struct Paid : adapted::Tag, Purse {
  char path[200];
  Coin price;
  Coin tip;
  int rating = 3;
};
struct Inserted {
  int rating = 3;
  Coin price;
};

}  // namespace adapted_fields_test
// NOLINTEND(modernize-avoid-c-arrays)

BOOST_HANA_ADAPT_STRUCT(adapted_fields_test::Flags, flags);
BOOST_HANA_ADAPT_STRUCT(adapted_fields_test::Packed, kind, amount, pair);
BOOST_HANA_ADAPT_STRUCT(adapted_fields_test::Constant, id);
BOOST_HANA_ADAPT_ADT(adapted_fields_test::Getter, (id, [](const auto& self) { return self.id; }));
BOOST_HANA_ADAPT_STRUCT(adapted_fields_test::Paid, tip, spare, path, price, rating);
BOOST_HANA_ADAPT_STRUCT(adapted_fields_test::Inserted, price, rating);

template <std::size_t Length>
struct casty::schema<adapted_fields_test::Text<Length>> {
  static constexpr std::string_view name = "Text";
};
template <>
struct casty::stored_as<adapted_fields_test::Coin> {
  static int to_stored(const adapted_fields_test::Coin& coin) { return *coin.cents; }
  static auto from_stored(int cents) { return adapted_fields_test::Coin(cents); }
};

namespace adapted_fields_test {

namespace wire = casty::wire;
using casty::from_json, casty::to_json;

static_assert(wire::description_of<adapted::Order> ==
              "adapted::Order/1{sequence=i32,prices=array<array<i16,2>,2>,symbol=array<char,8>,"
              "notes=array<text,2>}");
static_assert(wire::proven<adapted::Order> && wire::proven<Packed> && wire::proven<Paid>);
static_assert(!wire::serializable<Constant> && !wire::serializable<Getter>);
static_assert(!wire::serializable<Single>);

TEST_CASE("wire/detail/adapted_fields: inherited fields and arrays keep their values") {
  const std::string json =
      R"({"sequence":7,"prices":[[1,2],[3,4]],"symbol":"ACME","notes":["a","b"]})";

  const auto order = from_json<adapted::Order>(json);

  CHECK(order.prices[1][0] == 3);
  CHECK(to_json(order) == json);
}

TEST_CASE("wire/detail/adapted_fields: the JSON of a char array ends at the terminator") {
  CHECK(to_json(Text<4>{{'a', 0, 'x', 'y'}}) == R"({"text":"a"})");
  CHECK(to_json(from_json<Text<4>>(R"({"text":"abcd"})")) == R"({"text":"abcd"})");
  CHECK(to_json(Text<4>{"a\xFF"}) == "{\"text\":\"a\xEF\xBF\xBD\"}");
  CHECK(to_json(std::array{'a', 'b'}) == R"(["a","b"])");
}

TEST_CASE("wire/detail/adapted_fields: a text that does not fit its array is refused") {
  CHECK_THROWS_AS((void)from_json<Text<4>>(R"({"text":"abc\u00e4"})"), casty::json_error);
  CHECK_THROWS_AS((void)from_json<Text<4>>(R"({"text":"a\u0000b"})"), casty::json_error);
}

TEST_CASE("wire/detail/adapted_fields: short texts fill long arrays only up to a limit") {
  const auto count_in = [](int count) {
    std::string json = R"([{"text":""})";
    while (--count > 0) {
      json += R"(,{"text":""})";
    }
    return from_json<std::vector<Text<65536>>>(json + ']').size();
  };

  CHECK(count_in(256) == 256);
  CHECK_THROWS_AS(count_in(257), casty::json_error);
}

TEST_CASE("wire/detail/adapted_fields: the bytes keep each element, and are checked") {
  wire::byte_buffer bytes;
  wire::encode(bytes, Text<4>{{'a', 0, '\xFF', 'y'}});

  CHECK(wire::decode<Text<4>>(bytes.view()).text[2] == '\xFF');
  CHECK_THROWS_AS((void)wire::decode<Text<4>>(bytes.view().first(4)), casty::error);
  CHECK_THROWS_AS((void)wire::decode<Flags>(bytes.view().first(3)), casty::error);
}

TEST_CASE("wire/detail/adapted_fields: another length of an array breaks the lock") {
  const std::string lock = wire::schema_lock<Text<4>>();

  CHECK(wire::check_lock<wire::stored<Text<4>>>(lock).at(0).verdict == wire::compatibility::same);
  CHECK(wire::check_lock<wire::stored<Text<65536>>>(lock).at(0).verdict ==
        wire::compatibility::broken);
}

TEST_CASE("wire/detail/adapted_fields: a packed struct is read and written through copies") {
  static_assert(wire::detail::misaligned_field<Packed, 1>);
  const std::string json = R"({"kind":"k","amount":-5,"pair":[1,2]})";

  CHECK(to_json(from_json<Packed>(json)) == json);
}

TEST_CASE("wire/detail/adapted_fields: a getter suffices for writing") {
  CHECK(to_json(Getter{4}) == R"({"id":4})");
}

TEST_CASE("wire/detail/adapted_fields: fields without a default may be listed in any order") {
  const std::string json = R"({"tip":1,"spare":2,"path":"/","price":3,"rating":4})";

  CHECK(to_json(from_json<Paid>(json)) == json);
}

TEST_CASE("wire/detail/adapted_fields: a missing field gets its initializer, or is refused") {
  std::array<std::byte, 213> bytes{std::byte{4}};
  const wire::type_label paid{"Paid", 1,
                              "Paid/1{tip=i32,spare=i32,path=array<char,200>,price=i32}"};
  CHECK(wire::decode_stored<Paid>(paid, bytes).rating == 3);

  bytes[0] = std::byte{1};
  const wire::type_label inserted{"Inserted", 1, "Inserted/1{price=i32}"};
  CHECK_THROWS_AS((void)wire::decode_stored<Inserted>(inserted, {bytes.data(), 5}), casty::error);
}

}  // namespace adapted_fields_test
