/// @file
/// The schema name of a message that casty derives from a type of the user.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "casty/wire/schema.hpp"

namespace casty::detail {

/// A base of `casty::schema`.
template <const std::string_view& Prefix, class Inner>
struct derived_name {
  static constexpr auto letters = [] {
    std::array<char, Prefix.size() + wire::name_of<Inner>.size()> text = {};
    std::ranges::copy(wire::name_of<Inner>, std::ranges::copy(Prefix, text.begin()).out);
    return text;
  }();
  static constexpr std::string_view name{letters.data(), letters.size()};
};

}  // namespace casty::detail
