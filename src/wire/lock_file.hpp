/// @file
/// The text of a `schema_lock`. It has these kinds of lines:
///
///     NAME FINGERPRINT DESCRIPTION
///     sample DESCRIPTION BYTES
///     #trait NAME/VERSION @PATH TRAIT
///     #json NAME/VERSION @PATH WORDS
///     #protocol NAME @ sent
///     names NAME/VERSION @PATH WORDS
///
/// Any other line that begins with `#` is a comment.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "casty/wire/schema_lock.hpp"

namespace casty::wire {

inline constexpr std::string_view names_prefix = "names ";
inline constexpr std::string_view trait_prefix = "#trait ";
inline constexpr std::string_view json_prefix = "#json ";

/// The **key** of a line is its text up to the end of the path. This one is for the type itself.
[[nodiscard]] std::string key_of_type(std::string_view prefix, const type_label& type);
[[nodiscard]] std::string key_of_part(const std::string& key, std::size_t position);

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
  std::multimap<std::string_view, std::string_view> json;    // likewise
  std::vector<std::string_view> protocol_names;
};

/// Hexadecimal, and never empty.
[[nodiscard]] std::string digits_of(byte_view bytes);

}  // namespace casty::wire
