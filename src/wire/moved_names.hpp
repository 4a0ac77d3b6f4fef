/// @file
/// Finds the changes of a type that its schema does not show, and that give its bytes another
/// meaning: a name at another position or value, or another trait of lock_traits.hpp.
///
/// Added, removed and replaced names are no such change, because a rollback must be possible.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "casty/wire/detail/names.hpp"
#include "wire/fixed_name.hpp"

// In the namespace of the archives, cereal would take their functions for those of this struct.
namespace casty::detail {

/// The names and the trait of one part of a type. Journals contain it, so new fields come last.
struct part_names {
  static constexpr fixed_name stored_name{"casty.part_names"};

  std::vector<std::string> words = {};  // see `locked_words_of`
  std::string trait = {};

  friend bool operator==(const part_names&, const part_names&) = default;
};

}  // namespace casty::detail

namespace casty::wire {

using casty::detail::part_names;

/// By the paths of lock_names.hpp.
using names_by_path = std::map<std::string, part_names>;

[[nodiscard]] names_by_path names_in(const detail::named_value& type);
/// Why `type` would misread values that have these names, and whose label has no mark. Empty if it
/// would not.
[[nodiscard]] std::string first_moved_name(const detail::named_value& type,
                                           const names_by_path& stored);
/// The same for values with a mark, whose enumerators a reader matches by their names.
[[nodiscard]] std::string first_moved_field(const detail::named_value& type,
                                            const names_by_path& stored);
/// Keeps the names that `own` lacks, because values with them may still be stored.
void update_names(names_by_path& stored, const names_by_path& own);

}  // namespace casty::wire
