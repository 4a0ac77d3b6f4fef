#include "casty/core/field_numbers.hpp"

#include <any>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <variant>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/probe.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

using casty::testkit::probe;
using casty::testkit::test_system;

struct Unsigned {
  unsigned value;
};
struct Short {
  std::int16_t value;
};
struct Float {
  float value;
};
struct Double {
  double value;
};
struct Numbers : casty::protocol<Unsigned, Short, Float, Double> {};

TEST_CASE("core/field_numbers: a literal converts to the type of its field") {
  test_system system(1);
  probe<Numbers> received(system);

  received.ref().tell<Unsigned>(5);
  received.ref().tell<Short>(-5);
  received.ref().tell<Float>(0.1);
  received.ref().tell<Float>(5);
  received.ref().tell<Double>(5);
  received.ref().tell<Unsigned>('a');
  received.ref().tell<Float>(10U);
  received.ref().tell<Double>(5'000'000'000);

  CHECK(received.expect<Unsigned>().value == 5);
  CHECK(received.expect<Short>().value == -5);
  CHECK(received.expect<Float>().value == 0.1F);
  CHECK(received.expect<Float>().value == 5);
  CHECK(received.expect<Double>().value == 5);
  CHECK(received.expect<Unsigned>().value == 'a');
  CHECK(received.expect<Float>().value == 10);
  CHECK(received.expect<Double>().value == 5e9);
}

TEST_CASE("core/field_numbers: a variable converts if the field holds all values of its type") {
  test_system system(1);
  probe<Numbers> received(system);
  int number = 5;
  std::int8_t small = -5;
  float single = 0.5F;

  received.ref().tell<Double>(number);
  received.ref().tell<Short>(small);
  received.ref().tell<Float>(small);
  received.ref().tell<Double>(single);

  CHECK(received.expect<Double>().value == 5);
  CHECK(received.expect<Short>().value == -5);
  CHECK(received.expect<Float>().value == -5);
  CHECK(received.expect<Double>().value == 0.5);
}

TEST_CASE("core/field_numbers: a literal that does not fit throws, and nothing is sent") {
  test_system system(1);
  probe<Numbers> received(system);
  const auto to = received.ref();

  CHECK_THROWS_WITH_AS(
      to.tell<Unsigned>(-5),
      "casty: bad_argument: Unsigned: -5 does not fit into a field of type unsigned int",
      casty::error);
  CHECK_THROWS_AS(to.tell<Short>(32768), casty::error);
  CHECK_THROWS_AS(to.tell<Double>((std::int64_t{1} << 53) + 1), casty::error);
  CHECK_THROWS_AS(to.tell<Float>(16777217), casty::error);
  CHECK_THROWS_AS(to.tell<Float>(1e39), casty::error);
  to.tell<Float>(std::numeric_limits<double>::infinity());

  CHECK(received.expect<Float>().value == std::numeric_limits<float>::infinity());
  CHECK(system.counts().sent == 1);
}

// Other fields take a number as it is.
struct Mixed {
  unsigned number;
  std::any any;
  std::optional<std::int16_t> optional;
  std::variant<int, std::string> variant;
  unsigned bits : 5;
  casty::reply_to<int> reply_to;
  float last = 0;
};

TEST_CASE("core/field_numbers: only fields that are numbers convert a literal") {
  test_system system(1);
  probe<Mixed> received(system);

  auto asked = system.ask<Mixed>(received.ref(), 1, 2, 3, 4, 5, 0.5);

  const Mixed mixed = received.expect<Mixed>();
  CHECK(mixed.number == 1);
  CHECK(std::any_cast<int>(mixed.any) == 2);
  CHECK(mixed.optional == 3);
  CHECK(std::get<int>(mixed.variant) == 4);
  CHECK(mixed.bits == 5);
  CHECK(mixed.last == 0.5F);
}

TEST_CASE("core/field_numbers: a literal that does not fit into an optional throws") {
  test_system system(1);
  probe<Mixed> received(system);

  CHECK_THROWS_WITH((void)system.ask<Mixed>(received.ref(), 1, 2, 70'000, 4, 5, 0.5),
                    doctest::Contains("70000 does not fit"));
}

struct Money {
  template <class Number>
  constexpr Money(Number units) : cents(static_cast<long>(units * 100)) {}
  long cents;
};
struct Meters {
  Meters(double length) : value(length) {}
  double value;
};
struct Pay {
  Money amount;
  long fee;
};
struct Ship {
  Money price;
  unsigned count;
  Meters length;
};

TEST_CASE("core/field_numbers: the constructor of a field receives the number itself") {
  test_system system(1);
  probe<casty::protocol<Pay, Ship>> received(system);

  received.ref().tell<Pay>(250, 50);
  received.ref().tell<Ship>(2.5, 3, 4);

  const Pay pay = received.expect<Pay>();
  CHECK(pay.amount.cents == 25'000);
  CHECK(pay.fee == 50);
  const Ship ship = received.expect<Ship>();
  CHECK(ship.price.cents == 250);
  CHECK(ship.count == 3);
  CHECK(ship.length.value == 4);
  CHECK_THROWS_AS(received.ref().tell<Ship>(2.5, -3, 4), casty::error);
}

// The check needs no type that holds each integer, so it is exact also where `long double` is not.
using casty::detail::keeps_value;
constexpr std::int64_t exact_integers_max = std::int64_t{1} << 53U;
static_assert(keeps_value<double>(exact_integers_max) &&
              !keeps_value<double>(exact_integers_max + 1));
static_assert(keeps_value<double>(INT64_MIN) && !keeps_value<double>(INT64_MAX));
static_assert(!keeps_value<float>(UINT64_MAX));
static_assert(keeps_value<std::uint64_t>(INT64_MAX) && !keeps_value<std::uint64_t>(INT64_MIN));
static_assert(!keeps_value<std::int64_t>(UINT64_MAX) && !keeps_value<std::int8_t>(128));

}  // namespace
