/// @file
/// Reads the cells that name accounts, as databases, data frames and spreadsheets write them.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace ledger {

/// True for the usual words for a missing value, such as `NULL`, `NA` and `-`.
[[nodiscard]] bool is_missing_word(std::string_view cell) noexcept;

/// The meaning of the names in one file.
class account_names {
 public:
  /// The account in a cell: `1002.0` is `1002`, and the file's word for a missing value is empty.
  ///
  /// @returns  Nothing for a number that may be rounded, such as `4.00123E+11`.
  [[nodiscard]] std::optional<std::string_view> account_in(std::string_view cell) const;

  /// Takes a cell that must not name an account. If it is a usual word for a missing value, returns
  /// true, and the word has that meaning in the rest of the file. In other files, `NA` is a name.
  [[nodiscard]] bool take_as_missing(std::string_view cell);

  /// Exempts a name from these rules, because a journal has an account with exactly this name.
  void keep(std::string_view name);

 private:
  std::vector<std::string_view> missing_ = {"NULL", "\\N", "NaN"};
  std::set<std::string, std::less<>> kept_;
};

}  // namespace ledger
