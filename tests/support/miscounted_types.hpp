/// @file
/// A struct that releases up to 0.5 stored without its fields.
#pragma once

#include <cstdint>

#include "casty/wire/schema.hpp"

namespace miscounted {

struct Amount {
  Amount() = default;
  template <class Number>
  Amount(Number number) : cents(number) {}  // NOLINT(*-explicit-*): the cause of the fault

  std::int64_t cents = 0;
};

struct Paid {
  Amount amount;
  std::int32_t tip = 0;
};

}  // namespace miscounted

template <>
struct casty::stored_as<miscounted::Amount> {
  static std::int64_t to_stored(const miscounted::Amount& amount) { return amount.cents; }
  static miscounted::Amount from_stored(std::int64_t cents) { return cents; }
};
