/// @file
/// The names in a lock. Schemas lack them, so only they show that a value has changed its meaning.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "wire/form_tree.hpp"
#include "wire/lock_file.hpp"

namespace casty::wire {

/// The lines with the words of each struct, enum and variant in a type. Each has a path: "@" is the
/// type itself, and "@2.1" the first part of its second field. The words have a space between them,
/// and are in the order of the positions or values. "-" stands for one without a name.
[[nodiscard]] std::set<std::string> name_lines_of(const detail::locked_type& type);

/// The words of one form, as its line has them.
[[nodiscard]] std::vector<std::string> locked_words_of(const form& type);
[[nodiscard]] std::vector<std::string> words_in_lock_line(std::string_view line);

/// "field 2", "alternative 2" or "value 1".
[[nodiscard]] std::string place_in(const form& type, std::size_t at);
/// "'paid' is value 2 of Status here, and value 1 there".
[[nodiscard]] std::string text_of_move(const form& type, const std::string& word,
                                       std::size_t own_place, std::size_t other_place);

struct judgement {
  /// Of equal verdicts, the first one stays.
  void keep_worse(const judgement& other) {
    if (other.verdict > verdict) {
      *this = other;
    }
  }

  compatibility verdict = compatibility::same;
  std::string reason;
};

/// @param locked  The type in the lock that `type` reads.
[[nodiscard]] judgement judge_names(const detail::locked_type& type, const type_label& locked,
                                    const lock_file& lock);

}  // namespace casty::wire
