/// @file
/// Finds the header of an input file, below any title rows, and the headers of appended files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "ledger/csv/column_layout.hpp"
#include "ledger/line_reader.hpp"

namespace ledger {

/// Limits for the text above the header. Empty lines count only as bytes.
inline constexpr std::size_t title_rows_max = 100;
inline constexpr std::uint64_t title_bytes_max = 1'048'576;

struct header {
  column_layout layout;
  line_format format;  ///< of the lines below the header
  /// The cause and the remedy, if the header cannot be used. Earlier releases did not detect such
  /// a flaw, so it is not an error in the lines of their journals.
  std::string flaw = {};
};

/// Reads up to the first row that names all five columns. Their order, their case, and spaces,
/// hyphens and underscores in their names do not matter.
///
/// @param name  The name of the file, for messages.
/// @throws      file_error if the limits pass without such a row, if the row names a column twice,
///              or if a transaction precedes it; the exceptions of `lines`.
[[nodiscard]] header find_header(line_reader& lines, const std::string& name);

/// Reads a row below the first header as a further header. A row that names at least three columns,
/// but not each one once, is a header with a flaw if it moves a column.
///
/// @param layout, format  Of the rows above.
/// @returns               Nothing if the row is not a header.
[[nodiscard]] std::optional<header> further_header(const line& row, const column_layout& layout,
                                                   line_format format);

}  // namespace ledger
