#include "casty/wire/codec.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

#include <doctest/doctest.h>
#ifndef CASTY_WITHOUT_RAPIDCHECK
#include <rapidcheck.h>
#endif
#include <boost/hana/adapt_struct.hpp>

#include "casty/core/error.hpp"

namespace {

using casty::errc;
namespace wire = casty::wire;

struct Point {
  std::int32_t x = 0;
  std::int32_t y = 0;
  friend bool operator==(const Point&, const Point&) = default;
};
enum class Colour : std::uint8_t { red = 1, green };
struct Empty {
  friend bool operator==(const Empty&, const Empty&) = default;
};
struct Everything {
  bool flag = false;
  std::int64_t number = 0;
  double ratio = 0;
  Colour colour = Colour::red;
  std::string text;
  std::vector<Point> points;
  std::vector<std::uint16_t> shorts;
  std::map<std::string, std::vector<std::uint8_t>> by_name;
  std::optional<Point> maybe;
  std::variant<std::int32_t, std::string> either;
  std::pair<Point, Empty> both;
  std::set<std::int32_t> few;
  std::vector<bool> bits;
  friend bool operator==(const Everything&, const Everything&) = default;
};
struct Tree {
  std::int32_t value = 0;
  std::vector<Tree> children;
  friend bool operator==(const Tree&, const Tree&) = default;
};
struct Owned {
  std::unique_ptr<std::string> text;
};

// Has its own functions for cereal.
class Secret {
 public:
  Secret() = default;
  explicit Secret(std::uint32_t value) : value_(value) {}
  template <class Archive>
  void serialize(Archive& archive) {
    archive(value_);
  }
  friend bool operator==(const Secret&, const Secret&) = default;

 private:
  std::uint32_t value_ = 0;
};

// Types that contain themselves, and a type without bytes.
class Chained {
 public:
  template <class Archive>
  void serialize(Archive& archive) {
    archive(CEREAL_NVP(next));
  }
  std::unique_ptr<Chained> next;
};
struct Shared {
  std::shared_ptr<Shared> next;
};
class Silent {
 public:
  template <class Archive>
  void serialize(Archive&) {}
  friend bool operator<(const Silent&, const Silent&) { return false; }
};

// Not an aggregate, but adapted for Boost.Hana.
class Adapted {
 public:
  Adapted() = default;
  explicit Adapted(std::int32_t cents) : amount(cents), note("noted") {}
  std::int32_t amount = 0;
  std::string note;
};

}  // namespace

BOOST_HANA_ADAPT_STRUCT(Adapted, amount, note);

namespace {

template <class Type>
[[nodiscard]] std::vector<unsigned> bytes_of(const Type& value) {
  wire::byte_buffer buffer;
  wire::encode(buffer, value);
  std::vector<unsigned> bytes;
  for (const std::byte each : buffer.view()) {
    bytes.push_back(std::to_integer<unsigned>(each));
  }
  return bytes;
}
template <class Type>
[[nodiscard]] Type round_trip(const Type& value) {
  wire::byte_buffer buffer;
  wire::encode(buffer, value);
  return wire::decode<Type>(buffer.view());
}
template <class Type>
[[nodiscard]] errc refusal(const std::vector<unsigned char>& bytes) {
  try {
    (void)wire::decode<Type>(std::as_bytes(std::span(bytes)));
  } catch (const casty::error& failed) {
    return failed.code();
  }
  return errc{};
}

using bytes = std::vector<unsigned>;

TEST_CASE(
    "wire/codec: numbers are little-endian, sizes are varints, and structs begin with their field "
    "count") {
  CHECK(bytes_of(Point{1, -2}) == bytes{2, 1, 0, 0, 0, 0xFE, 0xFF, 0xFF, 0xFF});
  CHECK(bytes_of(std::string("ab")) == bytes{2, 'a', 'b'});
  CHECK(bytes_of(std::vector<std::uint16_t>{0x0102}) == bytes{1, 2, 1});
  CHECK(bytes_of(Colour::green) == bytes{2});
  CHECK(bytes_of(Empty{}) == bytes{0});
  CHECK(bytes_of(std::string(300, 'x')).size() == 302);
  CHECK(bytes_of(Secret(7)) == bytes{7, 0, 0, 0});
  CHECK(bytes_of(Adapted(3)) == bytes{2, 3, 0, 0, 0, 5, 'n', 'o', 't', 'e', 'd'});
}

TEST_CASE("wire/codec: encoded values round-trip") {
  Everything value;
  value.flag = true;
  value.number = std::numeric_limits<std::int64_t>::min();
  value.ratio = -0.1;
  value.colour = Colour::green;
  value.text = std::string("with\0zero", 9);
  value.points = {{1, 2}, {3, 4}};
  value.shorts = {1, 65535};
  value.by_name = {{"a", {1, 2, 3}}, {"", {}}};
  value.maybe = Point{5, 6};
  value.either = std::string("or");
  value.both = {Point{7, 8}, Empty{}};
  value.few = {-1, 0, 1};
  value.bits = {true, false, true};
  CHECK(round_trip(value) == value);
  CHECK(round_trip(Everything{}) == Everything{});
  CHECK(round_trip(Secret(9)) == Secret(9));
  CHECK(round_trip(Adapted(4)).note == "noted");
  CHECK(round_trip(Tree{1, {{2, {}}, {3, {{4, {}}}}}}) == Tree{1, {{2, {}}, {3, {{4, {}}}}}});
  wire::byte_buffer buffer;
  wire::encode(buffer, Owned{std::make_unique<std::string>("kept")});
  CHECK(*wire::decode<Owned>(buffer.view()).text == "kept");
}

// Compares by tens only.
struct ByTens {
  bool operator()(int left, int right) const { return left / 10 < right / 10; }
};

// Its hash function uses the codec while a table is being written or read.
struct hashed_key {
  std::uint32_t number = 0;
  friend bool operator==(const hashed_key&, const hashed_key&) = default;
};
struct key_hash {
  std::size_t operator()(const hashed_key& key) const {
    casty::wire::byte_buffer bytes;
    casty::wire::encode(bytes, key);
    return casty::wire::decode<hashed_key>(bytes.view()).number;
  }
};
struct key_table {
  std::string before;
  std::unordered_set<hashed_key, key_hash> keys;
  std::string after;
};

TEST_CASE("wire/codec: a hash function can use the codec") {
  key_table table{"before", {}, "after"};
  for (std::uint32_t number = 0; number < 200; ++number) {
    table.keys.insert({number});
  }
  casty::wire::byte_buffer bytes;
  casty::wire::encode(bytes, table);
  const auto read = casty::wire::decode<key_table>(bytes.view());
  CHECK(read.before == "before");
  CHECK(read.keys == table.keys);
  CHECK(read.after == "after");
}

TEST_CASE("wire/codec: elements with equal keys keep their order") {
  const std::multimap<int, std::string> map{{1, "b"}, {1, "a"}, {1, "c"}, {2, ""}};
  const std::multiset<int, ByTens> set{12, 11, 15, 3};

  CHECK(round_trip(map) == map);
  CHECK(round_trip(set) == set);
}

#ifndef CASTY_WITHOUT_RAPIDCHECK
TEST_CASE("wire/codec: random values round-trip") {
  CHECK(rc::check([](const std::vector<std::string>& texts, const std::map<int, double>& numbers,
                     const std::vector<std::uint64_t>& longs) {
    RC_ASSERT(round_trip(texts) == texts);
    RC_ASSERT(round_trip(numbers) == numbers);
    RC_ASSERT(round_trip(longs) == longs);
  }));
}
#endif

TEST_CASE("wire/codec: truncated values and extra bytes are refused") {
  Everything value;
  value.text = "text";
  value.points = {{1, 2}};
  value.by_name = {{"a", {1}}};
  wire::byte_buffer buffer;
  wire::encode(buffer, value);
  const auto* first = reinterpret_cast<const unsigned char*>(buffer.view().data());
  const std::vector<unsigned char> whole(first, first + buffer.size());

  for (std::size_t length = 0; length < whole.size(); ++length) {
    CAPTURE(length);
    CHECK(refusal<Everything>({whole.begin(), whole.begin() + static_cast<long>(length)}) ==
          errc::corrupt);
  }
  std::vector<unsigned char> longer = whole;
  longer.push_back(0);
  CHECK(refusal<Everything>(longer) == errc::corrupt);
}

TEST_CASE("wire/codec: impossible sizes and numbers are refused") {
  CHECK(refusal<std::string>({0xFF, 0xFF, 0xFF, 0xFF, 0x0F}) == errc::corrupt);
  CHECK(refusal<std::vector<std::uint64_t>>({3, 1, 2, 3}) == errc::corrupt);
  CHECK(refusal<std::vector<std::string>>({0xFF, 0xFF, 0xFF, 0xFF, 0x7F}) == errc::corrupt);
  CHECK(refusal<std::unordered_map<std::string, int>>({0xFF, 0xFF, 0x7F}) == errc::corrupt);
  CHECK(refusal<std::optional<Point>>({2}) == errc::corrupt);
  CHECK(refusal<std::variant<int, std::string>>({9, 0, 0, 0}) == errc::corrupt);
  CHECK(refusal<bool>({2}) == errc::corrupt);
  // Varints that are not in their shortest form, or too large.
  CHECK(refusal<std::string>({0x80, 0x00}) == errc::corrupt);
  CHECK(refusal<std::string>({0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x02}) ==
        errc::corrupt);
}

TEST_CASE("wire/codec: values nested too deep are neither encoded nor decoded") {
  Tree tree;
  for (unsigned depth = 1; depth < wire::nesting_max; ++depth) {
    Tree above;
    above.children.push_back(std::move(tree));
    tree = std::move(above);
  }
  CHECK(round_trip(tree) == tree);

  Tree above;
  above.children.push_back(std::move(tree));
  wire::byte_buffer buffer;
  buffer.append_number<char>('!');
  CHECK_THROWS_WITH_AS(wire::encode(buffer, above),
                       "casty: bad_argument: a value nested deeper than 128 structs", casty::error);
  CHECK(buffer.size() == 1);

  std::vector<unsigned char> deep;
  for (int each = 0; each < 100'000; ++each) {
    deep.insert(deep.end(), {2, 0, 0, 0, 0, 1});
  }
  CHECK(refusal<Tree>(deep) == errc::corrupt);
}

TEST_CASE("wire/codec: the nesting limit includes structs with their own functions") {
  const auto chain = [](unsigned length) {
    Chained last;
    for (unsigned depth = 1; depth < length; ++depth) {
      Chained above;
      above.next = std::make_unique<Chained>(std::move(last));
      last = std::move(above);
    }
    return last;
  };
  wire::byte_buffer buffer;
  wire::encode(buffer, chain(wire::nesting_max));
  CHECK(wire::decode<Chained>(buffer.view()).next != nullptr);
  CHECK_THROWS_AS(wire::encode(buffer, chain(wire::nesting_max + 1)), casty::error);
  CHECK(refusal<Chained>(std::vector<unsigned char>(1'000'000, 1)) == errc::corrupt);

  auto shared = std::make_shared<Shared>();
  for (unsigned depth = 1; depth < wire::nesting_max; ++depth) {
    shared = std::make_shared<Shared>(Shared{std::move(shared)});
  }
  buffer.clear();
  wire::encode(buffer, *shared);
  CHECK(wire::decode<Shared>(buffer.view()).next != nullptr);
}

TEST_CASE("wire/codec: lists of elements without bytes cannot be encoded") {
  wire::byte_buffer buffer;
  CHECK_THROWS_WITH_AS(wire::encode(buffer, std::vector<Silent>(3)),
                       "casty: bad_argument: a list of elements without bytes cannot be encoded",
                       casty::error);
  CHECK_THROWS_AS(wire::encode(buffer, std::deque<Silent>(1)), casty::error);
  CHECK_THROWS_AS(wire::encode(buffer, std::set<Silent>{Silent{}}), casty::error);
  CHECK_THROWS_AS(wire::encode(buffer, std::multiset<Silent>{Silent{}, Silent{}}), casty::error);
  CHECK_THROWS_AS(wire::encode(buffer, std::map<Silent, Silent>{{Silent{}, Silent{}}}),
                  casty::error);
  CHECK(buffer.size() == 0);
  wire::encode(buffer, std::vector<Silent>());
  CHECK(wire::decode<std::vector<Silent>>(buffer.view()).empty());
}

TEST_CASE("wire/codec: bytes cannot announce elements without bytes") {
  // Each of the inner lists announces as many elements as bytes are left.
  const std::byte nested[] = {std::byte{4}, std::byte{3}, std::byte{2}, std::byte{1}, std::byte{0}};
  const auto refuses = [&]<class Value>(std::type_identity<Value>) {
    try {
      (void)wire::decode<Value>(nested);
      return false;
    } catch (const casty::error& refused) {
      return std::string_view(refused.what()).find("elements without bytes") !=
             std::string_view::npos;
    }
  };
  CHECK(refuses(std::type_identity<std::vector<std::vector<Silent>>>{}));
  CHECK(refuses(std::type_identity<std::deque<std::multiset<Silent>>>{}));
}

TEST_CASE("wire/codec: a bool in an array must be 0 or 1") {
  const std::byte good[] = {std::byte{1}, std::byte{0}};
  CHECK(wire::decode<std::array<bool, 2>>(good) == std::array<bool, 2>{true, false});
  const std::byte bad[] = {std::byte{1}, std::byte{7}};
  CHECK_THROWS_AS(((void)wire::decode<std::array<bool, 2>>(bad)), casty::error);
}

TEST_CASE("wire/codec: errors contain the position") {
  const auto error_text = [](auto&& decode) {
    try {
      decode();
    } catch (const casty::error& failed) {
      return std::string(failed.what());
    }
    return std::string();
  };
  const std::byte three[] = {std::byte{3}, std::byte{0}, std::byte{0}};
  CHECK(error_text([&] { (void)wire::decode<Point>(three); }) ==
        "casty: corrupt: a struct of 3 fields instead of 2, at byte 1");
  CHECK(error_text([&] { (void)wire::decode<std::uint64_t>(three); }) ==
        "casty: corrupt: it ends too soon, at byte 0 of 3");
  CHECK(error_text([&] { (void)wire::decode<std::uint16_t>(three); }) ==
        "casty: corrupt: u16 ends at byte 2, 1 more bytes follow");
}

}  // namespace
