/// @file
/// Reads the declared types of an aggregate's fields from a structured binding.
///
/// The compiler accepts a binding only with exactly one name for each field, so this also verifies
/// the count of `initializers.hpp`. Boost.PFR returns references instead. Those do not show that a
/// field is itself a reference, and they do not compile for a bit field.
#pragma once

#include <type_traits>

#include "casty/meta/type_list.hpp"

namespace casty::meta::detail {

// Maximum number of fields, here and in Boost.PFR.
inline constexpr unsigned fields_max = 100;

template <bool Passes, class... Fields>
struct declared_fields {
  static constexpr bool passes = Passes;  // whether `Check::take` accepts the fields
  using declared = type_list<Fields...>;
  using types = type_list<std::remove_reference_t<Fields>...>;
};

template <unsigned Count>
struct declaration_reader;

template <>
struct declaration_reader<0> {
  template <class Check, class Aggregate>
  static auto read(Aggregate& /*whole*/) {
    return declared_fields<true>{};
  }
};

// C++20 has no packs in a binding. `CASTY_FIELDS(X, T, U)` lists `X(name)` for 10 T + U + 1 names.
// clang-format off
// NOLINTBEGIN(bugprone-macro-parentheses)
#define CASTY_UNITS_0(X, T)
#define CASTY_UNITS_1(X, T) CASTY_UNITS_0(X, T), X(f##T##0_)
#define CASTY_UNITS_2(X, T) CASTY_UNITS_1(X, T), X(f##T##1_)
#define CASTY_UNITS_3(X, T) CASTY_UNITS_2(X, T), X(f##T##2_)
#define CASTY_UNITS_4(X, T) CASTY_UNITS_3(X, T), X(f##T##3_)
#define CASTY_UNITS_5(X, T) CASTY_UNITS_4(X, T), X(f##T##4_)
#define CASTY_UNITS_6(X, T) CASTY_UNITS_5(X, T), X(f##T##5_)
#define CASTY_UNITS_7(X, T) CASTY_UNITS_6(X, T), X(f##T##6_)
#define CASTY_UNITS_8(X, T) CASTY_UNITS_7(X, T), X(f##T##7_)
#define CASTY_UNITS_9(X, T) CASTY_UNITS_8(X, T), X(f##T##8_)
#define CASTY_UNITS_10(X, T) CASTY_UNITS_9(X, T), X(f##T##9_)
#define CASTY_TENS_0(X)
#define CASTY_TENS_1(X) CASTY_TENS_0(X) CASTY_UNITS_10(X, 0)
#define CASTY_TENS_2(X) CASTY_TENS_1(X) CASTY_UNITS_10(X, 1)
#define CASTY_TENS_3(X) CASTY_TENS_2(X) CASTY_UNITS_10(X, 2)
#define CASTY_TENS_4(X) CASTY_TENS_3(X) CASTY_UNITS_10(X, 3)
#define CASTY_TENS_5(X) CASTY_TENS_4(X) CASTY_UNITS_10(X, 4)
#define CASTY_TENS_6(X) CASTY_TENS_5(X) CASTY_UNITS_10(X, 5)
#define CASTY_TENS_7(X) CASTY_TENS_6(X) CASTY_UNITS_10(X, 6)
#define CASTY_TENS_8(X) CASTY_TENS_7(X) CASTY_UNITS_10(X, 7)
#define CASTY_TENS_9(X) CASTY_TENS_8(X) CASTY_UNITS_10(X, 8)
#define CASTY_FIELDS(X, T, U) X(f_) CASTY_TENS_##T(X) CASTY_UNITS_##U(X, T)
#define CASTY_NAME(name) name

#define CASTY_READER(T, U)                                                               \
  template <>                                                                            \
  struct declaration_reader<10 * T + U + 1> {                                            \
    template <class Check, class Aggregate>                                              \
    static auto read(Aggregate& whole) {                                                 \
      [[maybe_unused]] auto& [CASTY_FIELDS(CASTY_NAME, T, U)] = whole;                   \
      constexpr bool passes = requires { Check::take(CASTY_FIELDS(CASTY_NAME, T, U)); }; \
      return declared_fields<passes, CASTY_FIELDS(decltype, T, U)>{};                    \
    }                                                                                    \
  };
#define CASTY_TEN_READERS(T)                                                                     \
  CASTY_READER(T, 0) CASTY_READER(T, 1) CASTY_READER(T, 2) CASTY_READER(T, 3) CASTY_READER(T, 4) \
  CASTY_READER(T, 5) CASTY_READER(T, 6) CASTY_READER(T, 7) CASTY_READER(T, 8) CASTY_READER(T, 9)

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"  // of the user's fields
CASTY_TEN_READERS(0)
CASTY_TEN_READERS(1)
CASTY_TEN_READERS(2)
CASTY_TEN_READERS(3)
CASTY_TEN_READERS(4)
CASTY_TEN_READERS(5)
CASTY_TEN_READERS(6)
CASTY_TEN_READERS(7)
CASTY_TEN_READERS(8)
CASTY_TEN_READERS(9)
#pragma GCC diagnostic pop
// NOLINTEND(bugprone-macro-parentheses)
// clang-format on

#undef CASTY_UNITS_0
#undef CASTY_UNITS_1
#undef CASTY_UNITS_2
#undef CASTY_UNITS_3
#undef CASTY_UNITS_4
#undef CASTY_UNITS_5
#undef CASTY_UNITS_6
#undef CASTY_UNITS_7
#undef CASTY_UNITS_8
#undef CASTY_UNITS_9
#undef CASTY_UNITS_10
#undef CASTY_TENS_0
#undef CASTY_TENS_1
#undef CASTY_TENS_2
#undef CASTY_TENS_3
#undef CASTY_TENS_4
#undef CASTY_TENS_5
#undef CASTY_TENS_6
#undef CASTY_TENS_7
#undef CASTY_TENS_8
#undef CASTY_TENS_9
#undef CASTY_FIELDS
#undef CASTY_NAME
#undef CASTY_READER
#undef CASTY_TEN_READERS

}  // namespace casty::meta::detail
