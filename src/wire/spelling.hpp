/// @file
/// Translates the names in a text of another compiler into the spelling of this program.
#pragma once

#include <string>
#include <string_view>

#include "casty/wire/detail/spelling.hpp"

namespace casty::wire {

struct respelled_text {
  std::string text;
  bool is_assumed = false;  // a namespace counts as inline only because it looks like a version
};

/// Replaces each name in `other` that is another spelling of exactly one name in `own`. If one text
/// contains both spellings, they are two types.
[[nodiscard]] respelled_text respell(const detail::spelled_text& own, std::string_view other);

/// Whether g++ has spelled `own`, and `other` is that name without some of its namespaces.
[[nodiscard]] bool may_be_name_from_clang(const detail::spelled_text& own, std::string_view other);
/// Compares two descriptions. The units of times may differ, too.
[[nodiscard]] bool differ_only_in_namespaces(std::string_view one, std::string_view other);

/// Writes to stderr, once for each `own`.
void warn_of_assumed(std::string_view own, std::string_view other);

}  // namespace casty::wire
