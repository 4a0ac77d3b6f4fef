/// @file
/// Parses a line into a transaction, or returns the reason why it is invalid.
///
/// This is the only code that the actors and `--verify` share.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "ledger/csv/cells.hpp"
#include "ledger/csv/column_layout.hpp"
#include "ledger/line.hpp"
#include "ledger/transaction.hpp"

namespace ledger {

/// The reason why a line is rejected. If there are several, the first one in this order is
/// reported.
enum class reject_reason : std::uint8_t {
  too_long,
  not_utf8,
  bad_quotes,
  column_count,
  bad_id,
  id_not_increasing,
  unknown_kind,
  bad_account,
  bad_amount,
  bad_other_account,
  same_account,
};

[[nodiscard]] std::string_view to_string(reject_reason reason) noexcept;

/// The rule that a line with this reason has broken, for the user.
[[nodiscard]] std::string_view rule_of(reject_reason reason) noexcept;

/// A line whose cells are all empty.
struct blank_line {
  friend bool operator==(blank_line, blank_line) = default;
};

using parsed_line = std::variant<transaction, reject_reason, blank_line>;

/// Parses the lines of one file, in their order. It stores the last valid id, because ids must
/// increase.
class line_parser {
 public:
  line_parser() = default;
  explicit line_parser(const column_layout& layout) : layout_(layout) {}

  /// @param read  A line below the header. The transaction is valid as long as its text, and until
  ///              the next call.
  [[nodiscard]] parsed_line parse(const line& read);

  /// Parses by the rules of the releases up to 94109b0, for the lines of their journals. Each comma
  /// separates cells, and quotes and spaces are text. These rules must never change.
  [[nodiscard]] parsed_line parse_verbatim(const line& read) noexcept;

  /// True if the last line lacked its last cell, and was complete only because of its line end.
  [[nodiscard]] bool relied_on_line_end() const noexcept { return relied_on_line_end_; }

 private:
  using columns = std::array<std::string_view, column_count>;

  [[nodiscard]] bool encloses_transaction(std::string_view row, std::string_view id) const;
  [[nodiscard]] bool has_all_cells(const line& read) noexcept;
  [[nodiscard]] parsed_line transaction_in(const columns& parts) noexcept;

  column_layout layout_;
  cell_splitter splitter_;
  std::array<std::string, column_count> normal_cells_;  // of a line that is not normal
  bool relied_on_line_end_ = false;
  std::uint64_t last_id_ = 0;
};

}  // namespace ledger
