/// @file
/// The syntax of CSV cells (RFC 4180): splits a row into cells, and writes a text as a cell.
///
/// A quote opens a cell only at its beginning, after optional spaces. Elsewhere it is text.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ledger {

enum class quote_state : std::uint8_t {
  closed,
  open,       ///< the row continues in the next line
  malformed,  ///< text follows a closing quote
};

/// The state at the end of one line of a row.
///
/// @param separators  Each of these characters ends a cell.
/// @param in_quotes   True if the previous line has ended in quotes.
[[nodiscard]] quote_state quote_state_after(std::string_view text, std::string_view separators,
                                            bool in_quotes) noexcept;

/// Splits rows into cells. It reuses its memory from row to row.
class cell_splitter {
 public:
  /// Returns false if a quote is not closed, or if text follows a closing quote.
  [[nodiscard]] bool split(std::string_view row, char separator);

  /// The cells of the last row, without their quotes, and without ASCII white space at their ends.
  /// They are valid as long as the row, and until the next `split`.
  [[nodiscard]] std::span<const std::string_view> cells() const noexcept { return cells_; }

 private:
  [[nodiscard]] bool split_quoted(std::string_view row, char separator);
  [[nodiscard]] std::string_view unescaped(std::string_view content);

  std::vector<std::string_view> cells_;
  std::string unescaped_;
};

/// Formats a text as a cell, with quotes if necessary. A text that a spreadsheet would take for a
/// formula gets an apostrophe in front. Different texts give different cells.
[[nodiscard]] std::string csv_cell(std::string_view text);

}  // namespace ledger
