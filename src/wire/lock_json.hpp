/// @file
/// Finds the changes of an exposed request or of its reply that break existing HTTP callers.
///
/// The lock has a `#json` line for each exposed request. Its words are `plain`, or `defaults` and
/// the fields that get their initializers. A part whose schema allows two forms of JSON has another
/// line: an enum, a map, an array, a list of bytes, or a reply that is a variant or a verdict.
/// A request that is declared `read_only` also has a line for that.
#pragma once

#include <set>
#include <string>

#include "wire/lock_file.hpp"
#include "wire/lock_names.hpp"

namespace casty::wire {

[[nodiscard]] std::set<std::string> json_lines_of(const detail::locked_route& route);

/// True if the lock records that its release has exposed the type.
[[nodiscard]] bool was_exposed(const type_label& locked, const lock_file& lock);

/// A lock without `#json` lines does not record which requests have callers, so each one may.
///
/// @param locked  The type in the lock that has the name of the route's request.
[[nodiscard]] judgement judge_json(const detail::locked_route& route, const type_label& locked,
                                   const lock_file& lock);

}  // namespace casty::wire
