/// @file
/// The separator and the columns of an input file, as its header defines them.
#pragma once

#include <array>
#include <cstddef>

namespace ledger {

inline constexpr std::size_t column_count = 5;

/// The default is the layout of `header_text`.
struct column_layout {
  char separator = ',';
  /// The positions of id, kind, account, amount_cents and other_account.
  std::array<std::size_t, column_count> positions = {0, 1, 2, 3, 4};
  std::size_t cells = column_count;        ///< of the header
  std::size_t named_cells = column_count;  ///< without the empty cells at its end

  friend bool operator==(const column_layout&, const column_layout&) = default;
};

}  // namespace ledger
