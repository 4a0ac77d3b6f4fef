/// @file
/// Parses a line into a transaction, or returns the reason why it is invalid.
///
/// This is the only code that the actors and `--verify` share.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "ledger/csv/account_names.hpp"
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
  rounded_account,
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

/// The rules for CSV. Journals depend on them, so another meaning of a line needs a new version.
enum class csv_rules : std::uint8_t {
  version_1,  ///< of the release 49a5c924
  version_2,  ///< adds `account_names`, plus signs, and more forms of further cells
};

/// Parses the lines of one file, in their order. It stores the last valid id, because ids must
/// increase.
class line_parser {
 public:
  line_parser() = default;
  explicit line_parser(const column_layout& layout, csv_rules rules = csv_rules::version_2)
      : layout_(layout), rules_(rules) {}

  /// @param read  A line below the header. The transaction is valid as long as its text, and until
  ///              the next call.
  [[nodiscard]] parsed_line parse(const line& read);

  /// Parses by the rules of the releases up to 94109b0, for the lines of their journals. Each comma
  /// separates cells, and quotes and spaces are text. These rules must never change.
  [[nodiscard]] parsed_line parse_verbatim(const line& read) noexcept;

  /// True if the last line lacked its last cell, and was complete only because of its line end.
  [[nodiscard]] bool relied_on_line_end() const noexcept { return relied_on_line_end_; }

  /// The id of the last line, if it was a transaction or has the reason `id_not_increasing`.
  [[nodiscard]] std::uint64_t id_read() const noexcept { return id_read_; }

  [[nodiscard]] const column_layout& layout() const noexcept { return layout_; }
  /// Applies a further header to the following lines.
  void set_layout(const column_layout& layout) noexcept {
    layout_ = layout;
    common_cells_.reset();
  }

  /// Continues after a line that a journal has settled with the result `settled` of `earlier`.
  void continue_after(const line_parser& earlier, const parsed_line& settled);

 private:
  using columns = std::array<std::string_view, column_count>;

  [[nodiscard]] bool encloses_transaction(std::string_view row, std::string_view id) const;
  [[nodiscard]] bool has_all_cells(const line& read) noexcept;
  [[nodiscard]] bool may_have_split_cell() const noexcept;
  [[nodiscard]] parsed_line parse_cells(const line& read, bool is_normal);
  [[nodiscard]] bool read_accounts(columns& parts);
  [[nodiscard]] parsed_line transaction_in(const columns& parts, bool is_rounded = false) noexcept;

  column_layout layout_;
  csv_rules rules_ = csv_rules::version_2;
  account_names names_;
  // The number of cells of all transactions below the header; 0 if they differ.
  std::optional<std::size_t> common_cells_;
  cell_splitter splitter_;
  std::array<std::string, column_count> normal_cells_;  // of a line that is not normal
  bool relied_on_line_end_ = false;
  std::uint64_t last_id_ = 0;
  std::uint64_t id_read_ = 0;
};

}  // namespace ledger
