/// @file
/// A line of the input file, and its limits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace ledger {

inline constexpr std::string_view header_text = "id,kind,account,amount_cents,other_account";

/// Maximum length of a line, with all lines that its quotes join. Its end is not counted.
inline constexpr std::size_t line_bytes_max = 65'536;

/// A longer line is skipped up to this length. Beyond it, the whole input is refused.
inline constexpr std::uint64_t long_line_bytes_max = 16'777'216;

/// Maximum number of lines that quotes can join. It limits the search for a closing quote.
inline constexpr std::uint64_t joined_lines_max = 100;

/// The part of a longer line that is kept. It exceeds `reject_text_bytes_max` by more than one
/// character, so that the text of a reject can be cut from it.
inline constexpr std::size_t long_line_bytes_kept = 256;

/// Maximum length of the text that is shown for a rejected line.
inline constexpr std::size_t reject_text_bytes_max = 200;

/// A row of the file. Line breaks in quotes are part of its text.
struct line {
  std::uint64_t number = 0;    // from 1, including the header and blank lines
  std::string_view text = {};  // without the line end; if too long, only the beginning
  bool too_long = false;
  std::size_t end_bytes = 1;  // length of the line end: LF, CR LF, CR, or none
  bool endless = false;       // too long, and the reader has not searched further for its end

  friend bool operator==(const line&, const line&) = default;
};

}  // namespace ledger
