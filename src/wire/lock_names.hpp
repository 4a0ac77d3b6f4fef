/// @file
/// The names in a lock. Schemas lack them, so only they show that a value has changed its meaning.
#pragma once

#include <map>
#include <string>

#include "wire/lock_file.hpp"

namespace casty::wire {

/// The words of each struct, enum and variant in a type, by its path: "@" is the type itself, and
/// "@2.1" the first part of its second field. The words have a space between them, and are in the
/// order of the positions or values. "-" stands for one without a name.
[[nodiscard]] std::map<std::string, std::string> names_by_path(const detail::locked_type& type);
/// The beginning of the lines of a type's names.
[[nodiscard]] std::string names_key(const type_label& type);

struct judgement {
  compatibility verdict = compatibility::same;
  std::string reason;
};

/// @param locked  The type in the lock that `type` reads.
[[nodiscard]] judgement judge_names(const detail::locked_type& type, const type_label& locked,
                                    const lock_file& lock);

}  // namespace casty::wire
