#include "ledger/csv/account_names.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <limits>

namespace ledger {

namespace {

constexpr std::array<std::string_view, 13> missing_words = {
    "NULL", "null", "(null)", "\\N", "NA", "<NA>", "N/A", "n/a", "NaN", "nan", "None", "none", "-"};

bool is_spreadsheet_error(std::string_view cell) noexcept {
  static constexpr std::array<std::string_view, 7> errors = {
      "#N/A", "#REF!", "#VALUE!", "#DIV/0!", "#NAME?", "#NUM!", "#NULL!"};
  return cell.starts_with('#') && std::ranges::count(errors, cell) != 0;
}

// Removes the digits at the beginning of `text`, and returns them.
std::string_view take_digits(std::string_view& text) noexcept {
  std::size_t count = 0;
  while (count < text.size() && text[count] >= '0' && text[count] <= '9') {
    ++count;
  }
  const std::string_view digits = text.substr(0, count);
  text.remove_prefix(count);
  return digits;
}

bool take_one_of(std::string_view& text, std::string_view characters) noexcept {
  const bool found = !text.empty() && characters.find(text.front()) != std::string_view::npos;
  text.remove_prefix(found ? 1 : 0);
  return found;
}

// The whole number that a program has written as a floating-point number, or nothing if digits may
// be lost. Any other text is unchanged.
std::optional<std::string_view> without_float_format(std::string_view cell) noexcept {
  std::string_view rest = cell;
  const std::string_view whole = take_digits(rest);
  if (whole.empty() || (whole.size() > 1 && whole.front() == '0')) {
    return cell;
  }
  const std::string_view fraction = take_one_of(rest, ".,") ? take_digits(rest) : "";
  if (take_one_of(rest, "eE")) {
    // 12E45 is an ordinary code.
    const bool is_number = take_one_of(rest, "+") || !fraction.empty();
    const bool is_rounded = is_number && !take_digits(rest).empty() && rest.empty();
    return is_rounded ? std::nullopt : std::optional(cell);
  }
  const bool is_zero =
      !fraction.empty() && fraction.find_first_not_of('0') == std::string_view::npos;
  const bool may_be_thousands = whole.size() <= 3 && fraction.size() == 3;
  if (!rest.empty() || !is_zero || may_be_thousands) {
    return cell;
  }
  return whole.size() > std::numeric_limits<double>::digits10 ? std::nullopt : std::optional(whole);
}

}  // namespace

bool is_missing_word(std::string_view cell) noexcept {
  return std::ranges::count(missing_words, cell) != 0 || is_spreadsheet_error(cell);
}

std::optional<std::string_view> account_names::account_in(std::string_view cell) const {
  if (cell.empty() || kept_.contains(cell)) {
    return cell;
  }
  const bool is_missing = std::ranges::count(missing_, cell) != 0 || is_spreadsheet_error(cell);
  return is_missing ? std::string_view() : without_float_format(cell);
}

bool account_names::take_as_missing(std::string_view cell) {
  const auto* const word = std::ranges::find(missing_words, cell);
  if (word == missing_words.end()) {
    return is_spreadsheet_error(cell);
  }
  if (std::ranges::count(missing_, cell) == 0) {
    missing_.push_back(*word);
  }
  return true;
}

void account_names::keep(std::string_view name) {
  if (without_float_format(name) != name || is_missing_word(name)) {
    kept_.emplace(name);
  }
}

}  // namespace ledger
