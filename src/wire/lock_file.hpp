/// @file
/// The text of a `schema_lock`. It has two kinds of lines:
///
///     NAME FINGERPRINT DESCRIPTION
///     sample DESCRIPTION BYTES
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "casty/wire/schema_lock.hpp"

namespace casty::wire {

/// It refers to the text.
struct lock_file {
  /// Accepts a byte order mark, any line ends, spaces around lines, and comments after `#`.
  ///
  /// @throws  `casty::error` with corrupt.
  [[nodiscard]] static lock_file parse(std::string_view text);

  std::vector<type_label> types;
  std::map<std::string_view, std::string_view> samples;  // by description, as `digits_of` writes
};

/// Hexadecimal, and never empty.
[[nodiscard]] std::string digits_of(byte_view bytes);

}  // namespace casty::wire
