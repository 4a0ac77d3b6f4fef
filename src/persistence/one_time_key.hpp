/// @file
/// The key of a stored value that must become unreadable when another record is deleted.
#pragma once

#include <compare>
#include <cstdint>

#include "wire/fixed_name.hpp"

namespace casty::detail {

/// It is random, and encrypts one value.
struct one_time_key {
  static constexpr fixed_name stored_name{"casty.one_time_key"};

  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend auto operator<=>(const one_time_key&, const one_time_key&) = default;
};

}  // namespace casty::detail
