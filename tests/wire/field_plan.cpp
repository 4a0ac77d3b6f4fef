#include "wire/field_plan.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/wire/codec.hpp"

namespace field_plan_test {

// NOLINTNEXTLINE(performance-enum-size): a skipped enum of more than one byte
enum class paint : std::uint16_t { red, green };
struct Tree {
  std::int8_t value = 0;
  std::vector<Tree> children;
};
struct OldItem {
  std::int32_t number = 0;
};
struct NewItem {
  std::int32_t number = 0;
  double ratio = 0.5;
  paint colour = paint::green;
  std::chrono::milliseconds time{3};
  std::string text = "text";
  std::vector<bool> bits = {true, false, true};
  std::set<std::int16_t> numbers = {1, 2};
  std::map<std::string, std::optional<char>> letters = {{"a", 'a'}, {"none", {}}};
  std::tuple<std::uint8_t, std::string> pair = {1, "one"};
  std::array<std::string, 2> texts = {"x", "yz"};
  std::variant<std::monostate, std::string> either = "second";
  std::unique_ptr<std::string> owned = std::make_unique<std::string>("owned");
  std::unique_ptr<std::string> null;
  Tree tree = {1, {{2, {{3, {}}}}}};
  std::vector<NewItem> parts;
};
struct ExactItem {
  std::int32_t number = 0;
};
template <class Item>
struct Basket {
  std::vector<Item> items;
  std::string last;
};
struct Item {
  static constexpr std::string_view name = "Item<a,b>/c";
};

}  // namespace field_plan_test

template <>
struct casty::schema<field_plan_test::OldItem> : field_plan_test::Item {};
template <>
struct casty::schema<field_plan_test::NewItem> : field_plan_test::Item {};
template <>
struct casty::schema<field_plan_test::ExactItem> : field_plan_test::Item {
  static constexpr bool is_exact = true;
};
template <class Item>
struct casty::schema<field_plan_test::Basket<Item>> {
  static constexpr std::string_view name = "Basket";
};

namespace field_plan_test {

namespace wire = casty::wire;
using wire::detail::origin;

static_assert(wire::is_exact<Basket<ExactItem>> && !wire::is_exact<Basket<OldItem>>);

std::string difference(std::string_view local, std::string_view other,
                       origin source = origin::peer) {
  return wire::field_plan(local, other, source).difference();
}

TEST_CASE("wire/field_plan: added fields of every kind are skipped, also in nested structs") {
  Basket<NewItem> basket{std::vector<NewItem>(2), "last"};
  basket.items[0].parts.resize(2);
  basket.items[1].number = 7;
  wire::byte_buffer bytes;
  wire::encode(bytes, basket);
  const wire::type_label& label = wire::label_of<Basket<NewItem>>;
  bool has_skipped = false;

  const auto read = wire::decode_stored<Basket<OldItem>>(label, bytes.view(), &has_skipped);

  CHECK(has_skipped);
  CHECK(read.items.at(1).number == 7);
  CHECK(read.last == "last");
  CHECK(wire::is_newer<Basket<OldItem>>(label));
  CHECK_FALSE(wire::is_newer<Basket<NewItem>>(wire::label_of<Basket<OldItem>>));
  CHECK_THROWS_AS((void)wire::decode_stored<Basket<ExactItem>>(label, bytes.view(), &has_skipped),
                  casty::error);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    CHECK_THROWS_AS(
        (void)wire::decode_stored<Basket<OldItem>>(label, bytes.view().first(size), &has_skipped),
        casty::error);
  }
}

TEST_CASE("wire/field_plan: a difference is refused with its struct and field") {
  CHECK(difference("A/1{i8,list<B/1{i8,i64}>}", "A/1{i8,list<B/1{i8,text}>,i8}") ==
        "field 2 of B: i64 here, text there");
  CHECK(difference("A/1{x=i8}", "A/1{y=i8}") == "field 1 (x) of A: x=i8 here, y=i8 there");
  CHECK(difference("A/1{i8}", "A/2{i8}") == "A/1{i8} here, A/2{i8} there");
  CHECK(difference("A/1{variant<i8>}", "A/1{variant<text,i8>}").starts_with("field 1 of A"));
  CHECK(difference("A/1{array<i8,2>}", "A/1{array<i8,3>}").starts_with("field 1 of A"));
  CHECK(difference("A/1{ref<B>}", "A/1{ref<C>}").starts_with("field 1 of A"));
  CHECK(difference("A/1{B/1{list<A/1^>}}", "A/1{B/1{list<B/1^>}}", origin::storage)
            .starts_with("field 1 of B"));
}

TEST_CASE("wire/field_plan: an added field is refused if a reader could not do without it") {
  CHECK(difference("A/1{}", "A/1{list<ref<B>>}") ==
        "field 1 of A: it is added, and ref<B> in it cannot be skipped");
  CHECK(difference("A/1{reply<i8>}", "A/1{}").ends_with("cannot be skipped"));
  CHECK(difference("A/1{}", "A/1{B/1*}", origin::storage).ends_with("cannot be skipped"));
  CHECK(difference("A/1{B/1*}", "A/1{B/1*,list<A/1^>}").ends_with("cannot be skipped"));
  CHECK(difference("set<K/1{i8}>", "set<K/1{i8,i8}>").ends_with("the key of a map or set"));
  CHECK_FALSE(difference("reply<reply<R/1{}>>", "reply<reply<R/1{i8}>>").empty());
  CHECK(difference("tuple<B/1{i8},B/1{u8}>", "tuple<B/1{i8,i8},B/1{u8}>")
            .ends_with("have changed in different ways"));

  CHECK(difference("A/1{B/1*}", "A/1{B/1*,i8}").empty());
  CHECK(difference("A/1{B/1*}", "A/1{}", origin::storage).empty());
  CHECK(difference("map<i8,V/1{}>", "map<i8,V/1{i8}>").empty());
}

TEST_CASE("wire/field_plan: only stored structs may have other names") {
  CHECK(difference("A/1{B/1{}}", "A/1{C/1{i8}}", origin::storage).empty());
  CHECK_FALSE(difference("A/1{B/1{}}", "A/1{C/1{i8}}").empty());
}

TEST_CASE("wire/field_plan: a cut or very deep description fits nothing") {
  const std::string_view whole = wire::description_of<Basket<NewItem>>;
  for (std::size_t size = 0; size < whole.size(); ++size) {
    CHECK_FALSE(difference(whole, whole.substr(0, size)).empty());
  }
  std::string deep;
  for (int depth = 0; depth < 100'000; ++depth) {
    deep += "list<";
  }
  CHECK(difference("i8", deep) == "a schema is too long, too deep or invalid");
}

TEST_CASE("wire/field_plan: an added field cannot repeat parts without bytes") {
  const wire::type_label label{"Item", 1, "Item/1{i32,array<nothing,999999999999999>}"};
  wire::byte_buffer bytes;
  bytes.append_varint(2);
  bytes.append_number(std::int32_t{1});
  bool has_skipped = false;

  CHECK_THROWS_AS((void)wire::decode_stored<OldItem>(label, bytes.view(), &has_skipped),
                  casty::error);
}

}  // namespace field_plan_test
