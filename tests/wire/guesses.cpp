#include "casty/wire/guesses.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include <doctest/doctest.h>
#include <boost/hana/adapt_struct.hpp>
#include <boost/hana/define_struct.hpp>

namespace guesses_test {

struct ByPrice {
  bool is_bid = false;
  bool operator()(int left, int right) const { return is_bid ? left > right : left < right; }
};
struct Salted {
  std::size_t salt = 0;
  std::size_t operator()(int key) const { return salt + static_cast<std::size_t>(key); }
};
struct Book {
  int id;
  std::map<std::string, std::map<int, int, ByPrice>> sides;
};
struct Bids {
  std::map<int, int, ByPrice> prices{ByPrice{true}};
};
struct Tree {
  std::map<int, int, std::greater<>> sorted;
  std::vector<Tree> children;
};

struct Header {
  int sequence = 0;
  template <class Archive>
  void serialize(Archive& archive) {
    archive(sequence);
  }
};
struct Order : Header {
  int quantity = 0;
};
struct Renamed : Header {};
struct RenamedOrder : Order {};
struct WholeOrder : Header {
  int quantity = 0;
  template <class Archive>
  void serialize(Archive& archive) {
    archive(sequence, quantity);
  }
};

class Private {
  friend cereal::access;
  template <class Archive>
  void save(Archive& archive, std::uint32_t /*version*/) const {
    archive(number_);
  }
  template <class Archive>
  void load(Archive& archive, std::uint32_t /*version*/) {
    archive(number_);
  }
  int number_ = 0;
};
struct FromPrivate : Private {
  FromPrivate() = default;
  int more = 0;
};

struct Free {
  int number = 0;
};
template <class Archive>
void serialize(Archive& archive, Free& value) {
  archive(value.number);
}
struct FromFree : Free {
  int more = 0;
};
struct WholeFree : Free {
  int more = 0;
};
template <class Archive>
void serialize(Archive& archive, WholeFree& value) {
  archive(value.number, value.more);
}
struct Path : std::vector<int> {
  int length = 0;
};
struct Numbers : std::vector<int> {};
struct Orders : std::vector<Order> {};
struct Index : std::map<int, int> {};
struct Forest : std::vector<Forest> {};
struct Bought : WholeOrder {};

template <class Derived>
struct Identified {  // NOLINT(bugprone-crtp-constructor-accessibility): as users write it
  int id = 0;
  template <class Archive>
  void serialize(Archive& archive) {
    archive(id);
  }
};
struct Customer : Identified<Customer> {
  int credit = 0;
};

struct Ladder {
  using key_compare = ByPrice;
  ByPrice order;
  template <class Archive>
  void serialize(Archive& archive) {
    archive(order.is_bid);
  }
};
struct WithArray {
  BOOST_HANA_DEFINE_STRUCT(WithArray, (int, first));
  char code[4];
};

struct Defined {
  BOOST_HANA_DEFINE_STRUCT(Defined, (int, first), (int, second));
};
struct FromDefined : Defined {
  int more;
};
struct HalfAdapted {
  int first;
  int second;
};

}  // namespace guesses_test

BOOST_HANA_ADAPT_STRUCT(guesses_test::HalfAdapted, first);

template <>
struct casty::schema<guesses_test::Bids> {
  static constexpr bool is_lossless = true;
};

namespace guesses_test {

using casty::wire::proven;

template <class Type>
constexpr bool is_guessed = casty::wire::serializable<Type> && !proven<Type>;

TEST_CASE("wire/guesses: a comparator or hasher with a state is a guess, at any depth") {
  CHECK(is_guessed<std::optional<Book>>);
  CHECK(is_guessed<std::set<int, bool (*)(int, int)>>);
  CHECK(is_guessed<std::unordered_set<int, Salted>>);
  CHECK(proven<Tree>);
  CHECK(casty::wire::detail::guess_text<Book>.starts_with(
      "comparator_is_not_serialized<guesses_test::Book, casty::field<2>"));
}

TEST_CASE("wire/guesses: is_lossless makes a struct proven") { CHECK(proven<std::vector<Bids>>); }

TEST_CASE("wire/guesses: inherited functions are a guess, also private and free ones") {
  CHECK(is_guessed<Order>);
  CHECK(is_guessed<RenamedOrder>);
  CHECK(is_guessed<FromPrivate>);
  CHECK(is_guessed<FromFree>);
  CHECK(is_guessed<Path>);
  CHECK(is_guessed<Orders>);
  CHECK(is_guessed<Customer>);
}

TEST_CASE("wire/guesses: a class with its own functions, or without own fields, is proven") {
  CHECK(proven<Header>);
  CHECK(proven<WholeOrder>);
  CHECK(proven<Private>);
  CHECK(proven<WholeFree>);
  CHECK(proven<Renamed>);
  CHECK(proven<Numbers>);
  CHECK(proven<Index>);
  CHECK(proven<Forest>);
  CHECK(proven<Bought>);
  CHECK(proven<Ladder>);
}

TEST_CASE("wire/guesses: an adaptation for Boost.Hana that leaves out a field is a guess") {
  CHECK(proven<Defined>);
  CHECK(is_guessed<FromDefined>);
  CHECK(is_guessed<HalfAdapted>);
  CHECK(is_guessed<WithArray>);
}

struct Database;
struct Borrows {
  const Database& database;
};
struct Shares {
  std::shared_ptr<Database> database;
};

TEST_CASE("wire/guesses: a struct that refers to an incomplete class is refused without an error") {
  CHECK_FALSE(proven<Borrows>);
  CHECK_FALSE(proven<Shares>);
}

}  // namespace guesses_test
