/// @file
/// Finds the header of an input file, below any title rows.
#pragma once

#include <cstddef>
#include <cstdint>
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
};

/// Reads up to the first row that names all five columns. Their order, their case, and spaces,
/// hyphens and underscores in their names do not matter.
///
/// @param name  The name of the file, for messages.
/// @throws      file_error if the limits pass without such a row, if the row names a column twice,
///              or if a transaction precedes it; the exceptions of `lines`.
[[nodiscard]] header find_header(line_reader& lines, const std::string& name);

}  // namespace ledger
