/// @file
/// A regular expression for the names of actors. No expression and no name can make it hang, or
/// overflow the stack.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace casty::detail {

/// Returns the limit that an expression exceeds, as the end of a sentence; empty if there is none.
[[nodiscard]] std::string excess_of_pattern(std::string_view expression);

/// @throws  `std::regex_error`, or `casty::error` with bad_argument beyond a limit.
[[nodiscard]] std::shared_ptr<const void> make_pattern(const std::string& expression);

/// The time is linear in the length of the name, and each level of lookaheads multiplies it by that
/// length. Back references need backtracking, which gives up after a million steps: no match.
///
/// @param pattern  From `make_pattern`.
[[nodiscard]] bool matches_pattern(const void* pattern, std::string_view name);

}  // namespace casty::detail
