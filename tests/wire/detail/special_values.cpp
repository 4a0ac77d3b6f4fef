#include "casty/wire/detail/special_values.hpp"

#include <array>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_set>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "support/wire_trips.hpp"

namespace special_values {

struct Member {
  char letter = 0;
  void serialize(auto& archive) { archive.must_not_be_called(); }
  friend auto operator<=>(const Member&, const Member&) = default;
};
struct Inherited : Member {};
struct Free {
  char letter = 0;
  friend bool operator==(const Free&, const Free&) = default;
};
void save(auto& archive, const Free& /*value*/) { archive.must_not_be_called(); }
void load(auto& archive, Free& /*value*/) { archive.must_not_be_called(); }

struct Greedy {
  Greedy() = default;
  Greedy(auto number) : letter(static_cast<char>(number)) {}
  Greedy(std::initializer_list<Greedy> /*elements*/) : letter('!') {}
  void operator&() const = delete;
  char letter = 0;
};
struct Explicit {
  explicit Explicit() = default;
  char letter = 0;
};
union Union {
  char letter;
  int number;
};
enum loose_enum { low, high };  // NOLINT(performance-enum-size): it must lack a fixed type

struct Order {
  bool is_descending = false;
  bool operator()(int left, int right) const { return is_descending ? left > right : left < right; }
};

template <class Type>
struct AsLetter {
  static char to_stored(const Type& value) { return value.letter; }
  static Type from_stored(char letter) {
    auto value = Type();
    value.letter = letter;
    return value;
  }
};
template <class Number>
struct AsByte {
  static std::uint8_t to_stored(Number number) { return static_cast<std::uint8_t>(number); }
  static Number from_stored(std::uint8_t stored) { return static_cast<Number>(stored); }
};
template <class Map>
struct WithOrder {
  using form = std::pair<bool, std::vector<std::pair<int, int>>>;
  static form to_stored(const Map& map) {
    return {map.key_comp().is_descending, {map.begin(), map.end()}};
  }
  static Map from_stored(const form& stored) {
    return Map(stored.second.begin(), stored.second.end(), Order{stored.first});
  }
};
using ordered = std::map<int, int, Order>;
using repeating = std::multimap<int, int, Order>;

}  // namespace special_values

template <>
struct casty::stored_as<special_values::Member> : special_values::AsLetter<special_values::Member> {
};
template <>
struct casty::stored_as<special_values::Inherited>
    : special_values::AsLetter<special_values::Inherited> {};
template <>
struct casty::stored_as<special_values::Free> : special_values::AsLetter<special_values::Free> {};
template <>
struct casty::stored_as<special_values::Greedy> : special_values::AsLetter<special_values::Greedy> {
};
template <>
struct casty::stored_as<special_values::Explicit>
    : special_values::AsLetter<special_values::Explicit> {};
template <>
struct casty::stored_as<special_values::Union> : special_values::AsLetter<special_values::Union> {};
template <>
struct casty::stored_as<special_values::loose_enum>
    : special_values::AsByte<special_values::loose_enum> {};
template <>
struct casty::stored_as<long double> : special_values::AsByte<long double> {};
template <>
struct casty::stored_as<special_values::ordered>
    : special_values::WithOrder<special_values::ordered> {};
template <>
struct casty::stored_as<special_values::repeating>
    : special_values::WithOrder<special_values::repeating> {
  static constexpr bool replaces_functions = true;
};

namespace special_values {
namespace {

using namespace wire_trips;

TEST_CASE("wire/detail/special_values: stored_as wins over functions for cereal in each position") {
  const std::tuple value(Free{'a'}, std::vector{Inherited{{'b'}}}, std::optional(Member{'c'}),
                         std::map<Member, Free>{{{'d'}, {'e'}}}, std::set{Member{'f'}},
                         std::variant<int, Member>(Member{'g'}));

  CHECK(bytes_of(value) == bytes{'a', 1, 'b', 0, 'c', 1, 'd', 'e', 1, 'f', 1, 0, 0, 0, 'g'});
  CHECK((reread(value) == value));
}

struct Operators : Member {
  Member first;
  Member second;
  template <class Archive>
  void serialize(Archive& archive) {
    archive& cereal::base_class<Member>(this) & first;
    if constexpr (Archive::is_saving::value) {
      archive << second;
    } else {
      archive >> second;
    }
  }
};

TEST_CASE("wire/detail/special_values: stored_as wins within a serialization function") {
  const Operators value{{'a'}, {'b'}, {'c'}};

  CHECK(bytes_of(reread(value)) == bytes{'a', 'b', 'c'});
}

TEST_CASE("wire/detail/special_values: stored_as can keep the comparator of a map") {
  const auto read = reread(
      std::pair(ordered({{1, 0}, {2, 0}}, Order{true}), repeating({{1, 0}, {2, 0}}, Order{true})));

  CHECK(read.first.begin()->first == 2);
  CHECK(read.second.begin()->first == 2);
}

TEST_CASE("wire/detail/special_values: stored_as converts numbers, enums and unions") {
  const std::tuple value(2.0L, std::vector{3.0L}, std::array{4.0L}, high, Union{'a'});

  CHECK(bytes_of(reread(value)) == bytes{2, 1, 3, 4, 1, 'a'});
}

struct Opaque {
  std::unordered_set<loose_enum> levels;
  long double number = 0;
  void serialize(auto& archive) { archive(levels, number); }
};

TEST_CASE("wire/detail/special_values: an enum within a serialization function keeps its bytes") {
  CHECK(bytes_of(reread(Opaque{{high}, 2})) == bytes{1, 1, 0, 0, 0, 2});
}

struct Flags {
  std::uint64_t count = 0;
  bytes packed;
  void serialize(auto& archive) {
    archive(cereal::make_size_tag(count));
    packed.resize((count + 7) / 8);
    archive(cereal::binary_data(static_cast<void*>(packed.data()), packed.size()));
  }
};

TEST_CASE("wire/detail/special_values: a size tag of a class may count the remaining bits") {
  CHECK(decoded<Flags>({16, 1, 2}).packed == bytes{1, 2});
  CHECK_THROWS_WITH(decoded<Flags>({17, 1, 2}), doctest::Contains("more elements than bytes"));
  CHECK_THROWS_WITH(decoded<std::string>({3, 1, 2}), doctest::Contains("more elements than bytes"));
}

struct Unusual {
  Greedy greedy;
  Explicit strict;
  std::vector<Greedy> list;
  std::optional<Greedy> maybe;
};

TEST_CASE("wire/detail/special_values: unusual constructors do not change a field") {
  const bytes written{4, 'a', 'b', 1, 'c', 0, 'd'};

  CHECK(bytes_of(decoded<Unusual>(written)) == written);
}

struct Constant {
  Greedy greedy;
  const std::string name;
  Explicit strict;
};

TEST_CASE("wire/detail/special_values: a const field is initialized, not assigned") {
  const bytes written{3, 'a', 1, 'b', 'c'};
  casty::wire::input_archive from;
  from.begin(std::as_bytes(std::span(written)));

  const Constant read = casty::wire::detail::maker<Constant>::make(from);

  CHECK(read.greedy.letter + read.name + read.strict.letter == "abc");
}

struct Prefilled {
  std::vector<std::string> list{"a"};
  std::set<int> set{1};
  std::map<int, int> map{{1, 1}};
  std::unordered_set<int> table{1};
};

TEST_CASE("wire/detail/special_values: a container does not keep the elements of its initializer") {
  const bytes written{4, 0, 0, 0, 0};

  CHECK(bytes_of(decoded<Prefilled>(written)) == written);
}

struct Short {
  int first;
};
struct Long {
  int first;
  int second;
};

TEST_CASE("wire/detail/special_values: a new field in the value of a map is zero") {
  using older = std::map<int, Short>;
  const bytes written = bytes_of(older{{1, {2}}});

  const auto read = casty::wire::decode_stored<std::map<int, Long>>(
      casty::wire::label_of<older>, std::as_bytes(std::span(written)));

  CHECK(read.at(1).second == 0);
}

}  // namespace
}  // namespace special_values
