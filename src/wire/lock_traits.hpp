/// @file
/// Finds changes that lose or misread data, although the schemas fit. For this, the lock records a
/// trait for some parts of a type:
///
///     unique, multi      a map or set, by whether its keys can repeat
///     number             an enum that is stored as its underlying type
///     functions:RESULT   an enum with functions for cereal; see `enum_codec::result`
///     empty              a struct that really has no fields
///
/// A lock of release 0.5 has no traits, so the checks that compare them pass.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "wire/lock_file.hpp"
#include "wire/lock_names.hpp"

namespace casty::wire {

/// Empty if the schema describes the type completely.
[[nodiscard]] std::string trait_of(const form& type);
/// For a type whose trait differs from the locked one.
[[nodiscard]] judgement judge_other_trait(const form& type, std::string_view locked);

/// The paths are those of `name_lines_of`.
[[nodiscard]] std::set<std::string> trait_lines_of(const detail::locked_type& type);

/// Also judges classes with functions for cereal whose name has changed.
///
/// @param locked  The type in the lock that `type` reads.
[[nodiscard]] judgement judge_traits(const detail::locked_program& program,
                                     const detail::locked_type& type, const type_label& locked,
                                     const lock_file& lock);

}  // namespace casty::wire
