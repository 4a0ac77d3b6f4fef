#include "casty/wire/detail/aggregate_flaws.hpp"

#include <cstddef>
#include <string>
#include <type_traits>

#include <doctest/doctest.h>

namespace aggregate_flaws_test {

namespace detail = casty::wire::detail;

template <class Aggregate, unsigned Position, class Reason>
constexpr bool is_refused_at =
    std::is_same_v<decltype(detail::flaw_of_aggregate<Aggregate, false>()),
                   detail::flaw_at<Aggregate, Position, Reason>>;
template <class Aggregate, unsigned Position, class Field>
constexpr bool is_unassignable_at =
    std::is_same_v<decltype(detail::flaw_of_aggregate<Aggregate, false>()),
                   detail::found_flaw<casty::field_cannot_be_assigned, Aggregate, Position, Field>>;

struct Flags {
  std::string name;
  unsigned is_ready : 1;
};
struct LateFlags {
  int a, b, c, d, e, f, g, h, i, j, k, l, m;
  unsigned is_ready : 1;
};
struct Input {
  int type;
  union {
    int key;
    float axis;
  };
};
struct Opened {
  int mode;
  char path[256];
};
struct Id {
  explicit Id(int number);
};
struct OpenedBy {
  Id file;
  char path[256];
  Id user;
};
struct Money {
  Money() = default;
  template <class Number>
  Money(Number number);
};
struct Priced {
  Money price;
  char name[256];
};

TEST_CASE("wire/detail/aggregate_flaws: a field that cannot be bound is found by its position") {
  CHECK(is_refused_at<Flags, 2, casty::bit_field_or_packed>);
  CHECK(is_refused_at<LateFlags, 14, casty::bit_field_or_packed>);
  CHECK(is_refused_at<Input, 2, casty::anonymous_union>);
  CHECK(is_refused_at<OpenedBy, 2, casty::built_in_array>);
  CHECK(is_refused_at<Priced, 2, casty::built_in_array>);
  CHECK(is_refused_at<Opened, 2, casty::built_in_array>);
}

inline int counter = 0;
struct Refers {
  int first;
  int& number;
};
struct RefersByDefault {
  int& number = counter;
  int last = 0;
};
struct Views {
  const std::string& text;
};
struct Constant {
  int first;
  const std::string text;
};

TEST_CASE("wire/detail/aggregate_flaws: references and constants cannot be read") {
  CHECK(is_unassignable_at<Refers, 2, int&>);
  CHECK(is_unassignable_at<RefersByDefault, 1, int&>);
  CHECK(is_unassignable_at<Views, 1, const std::string&>);
  CHECK(is_unassignable_at<Constant, 2, const std::string>);
}

struct Copies {
  int x, y;
  template <std::size_t Position>
  [[nodiscard]] int get() const {
    return Position == 0 ? x : y;
  }
};

}  // namespace aggregate_flaws_test

template <>
struct std::tuple_size<aggregate_flaws_test::Copies> : std::integral_constant<std::size_t, 2> {};
template <std::size_t Position>
struct std::tuple_element<Position, aggregate_flaws_test::Copies> : std::type_identity<int> {};

TEST_CASE("wire/detail/aggregate_flaws: a struct whose bindings are copies is refused") {
  using aggregate_flaws_test::Copies;

  CHECK(aggregate_flaws_test::is_refused_at<Copies, 0, casty::unknown_fields_of<Copies>>);
}
