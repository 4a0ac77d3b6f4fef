/// @file
/// The text of a `schema_lock`. It has four kinds of lines:
///
///     NAME FINGERPRINT DESCRIPTION
///     sample DESCRIPTION BYTES
///     #trait NAME/VERSION @PATH TRAIT
///     names NAME/VERSION @PATH WORDS
///
/// Release 0.5 reads the line of a trait as a comment.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "casty/wire/schema_lock.hpp"

namespace casty::wire {

inline constexpr std::string_view names_prefix = "names ";
inline constexpr std::string_view trait_prefix = "#trait ";

/// It refers to the text.
struct lock_file {
  /// Accepts a byte order mark, any line ends, spaces around lines, and comments after `#`.
  ///
  /// @throws  `casty::error` with corrupt.
  [[nodiscard]] static lock_file parse(std::string_view text);

  std::vector<type_label> types;
  std::map<std::string_view, std::string_view> samples;     // by description, as `digits_of` writes
  std::multimap<std::string_view, std::string_view> names;  // the words, by the rest of their line
  std::multimap<std::string_view, std::string_view> traits;  // likewise
};

/// Hexadecimal, and never empty.
[[nodiscard]] std::string digits_of(byte_view bytes);

}  // namespace casty::wire
