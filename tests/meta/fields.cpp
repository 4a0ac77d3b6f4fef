#include "casty/meta/fields.hpp"

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace {

namespace meta = casty::meta;

struct Empty {};
struct Two {
  int number;
  std::string text;
};
struct MoveOnly {
  std::unique_ptr<int> value;
};
class Closed {
 public:
  explicit Closed(int number) : number_(number) {}
  [[nodiscard]] int number() const { return number_; }

 private:
  int number_;
};

static_assert(std::is_same_v<meta::fields<Empty>, meta::type_list<>>);
static_assert(std::is_same_v<meta::fields<Two>, meta::type_list<int, std::string>>);
static_assert(std::is_same_v<meta::fields<MoveOnly>, meta::type_list<std::unique_ptr<int>>>);
static_assert(std::is_same_v<meta::fields<Closed>, meta::type_list<>>);
static_assert(std::is_same_v<meta::fields<int>, meta::type_list<>>);

// Boost.PFR's own count ends g++ 12 with an internal error for these.
struct Braced {
  std::vector<int> numbers{1, 2};
  std::array<std::string, 3> names;
  std::map<std::string, int> counts = {};
};
static_assert(std::is_same_v<meta::fields<Braced>,
                             meta::type_list<std::vector<int>, std::array<std::string, 3>,
                                             std::map<std::string, int>>>);

// A first field with a constructor for all types is not taken for a base class.
struct Greedy {
  Greedy() = default;
  Greedy(const Greedy&) = default;
  template <class Type>
  Greedy(Type&&) {}
};
struct GreedyFirst {
  Greedy greedy;
  int number;
};
struct GreedyNested {
  GreedyFirst first;
  int number;
};
struct WithBase : Two {
  int more;
};
struct WithEmptyBase : Empty {
  int number;
};
static_assert(!meta::has_base_class<Two> && !meta::has_base_class<Braced>);
static_assert(!meta::has_base_class<GreedyFirst> && !meta::has_base_class<GreedyNested>);
static_assert(meta::has_base_class<WithBase> && meta::has_base_class<WithEmptyBase>);

// A placeholder cannot initialize these classes, or does not compile in their constructors.
struct Money {
  Money() = default;
  template <class Number>
  constexpr Money(Number units) : cents(units * 100) {}
  long cents = 0;
};
struct Forwarded {
  template <class Number>
  constexpr Forwarded(Number&& units) : cents(units * 100) {}
  long cents;
};
struct Name {
  template <std::convertible_to<std::string> Text>
  Name(Text from) : text(from) {}
  std::string text;
};
struct Strict {
  Strict() = default;
  template <class Other>
  Strict(Other) = delete;
};
struct Paid {
  Money amount;
  int tip;
};
struct Awkward {
  Forwarded forwarded;
  std::optional<Money> optional;
  Name name;
  Strict strict;
  Name with_default = "none";
};
struct Prices {
  Money first;
  Money others[2];
};
static_assert(std::is_same_v<meta::fields<Paid>, meta::type_list<Money, int>>);
static_assert(std::is_same_v<meta::fields<Awkward>,
                             meta::type_list<Forwarded, std::optional<Money>, Name, Strict, Name>>);
static_assert(!meta::has_base_class<Paid> && !meta::has_base_class<Awkward>);
static_assert(meta::array_position<Prices> == 1 && meta::array_position<Awkward> == 5);
static_assert(meta::detail::was_counted_as_empty<Paid>);
static_assert(!meta::detail::was_counted_as_empty<Two>);
static_assert(!meta::detail::was_counted_as_empty<Empty>);

// Boost.PFR agrees where it can count.
template <class... Aggregates>
constexpr bool agrees_with_pfr =
    ((meta::fields<Aggregates>::size == boost::pfr::tuple_size_v<Aggregates>) && ...);
static_assert(agrees_with_pfr<Empty, Two, MoveOnly, GreedyFirst>);

TEST_CASE("meta/fields: field_at works on both sides of the size at which Boost.PFR takes over") {
  struct Twelve {
    int a, b, c, d, e, f, g, h, i, j, k, last;
  } twelve{};
  struct Thirteen {
    int a, b, c, d, e, f, g, h, i, j, k, l, last;
  } thirteen{};

  CHECK(&meta::field_at<11>(twelve) == &twelve.last);
  CHECK(&meta::field_at<12>(thirteen) == &thirteen.last);
}

TEST_CASE("meta/fields: field_at refers to the field") {
  Two both{1, "one"};

  meta::field_at<0>(both) = 2;
  meta::field_at<1>(both) += " more";

  CHECK(both.number == 2);
  CHECK(meta::field_at<1>(std::as_const(both)) == "one more");
}

}  // namespace
