#include "ledger/line_parser.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <span>

#include "ledger/csv/normal_text.hpp"
#include "ledger/utf8.hpp"

namespace ledger {

namespace {

using verbatim_cells = std::array<std::string_view, column_count>;

std::optional<verbatim_cells> split(std::string_view text) noexcept {
  verbatim_cells parts;
  for (std::size_t index = 0; index + 1 < column_count; ++index) {
    const std::size_t comma = text.find(',');
    if (comma == std::string_view::npos) {
      return std::nullopt;
    }
    parts[index] = text.substr(0, comma);
    text.remove_prefix(comma + 1);
  }
  if (text.find(',') != std::string_view::npos) {
    return std::nullopt;
  }
  parts[column_count - 1] = text;
  return parts;
}

// Parses [0-9]+ from 1 to INT64_MAX; leading zeros are allowed. Returns 0 for any other text.
std::int64_t positive_number(std::string_view text) noexcept {
  std::int64_t number = 0;
  for (const char character : text) {
    if (character < '0' || character > '9') {
      return 0;
    }
    if (__builtin_mul_overflow(number, 10, &number) ||
        __builtin_add_overflow(number, character - '0', &number)) {
      return 0;
    }
  }
  return number;
}

std::optional<transaction_kind> kind_of(std::string_view text) noexcept {
  if (text == "deposit") {
    return transaction_kind::deposit;
  }
  if (text == "withdraw") {
    return transaction_kind::withdraw;
  }
  if (text == "transfer") {
    return transaction_kind::transfer;
  }
  return std::nullopt;
}

// Spreadsheets and data frames write 12 as 12.0 or 12,00. Three zeros stay, and make the number
// invalid: 12.000 may be twelve or twelve thousand.
std::string_view without_zero_fraction(std::string_view number) noexcept {
  const std::size_t zeros = number.ends_with("00") ? 2 : number.ends_with('0') ? 1 : 0;
  if (zeros == 0 || number.size() == zeros) {
    return number;
  }
  const std::size_t point = number.size() - zeros - 1;
  return number[point] == '.' || number[point] == ',' ? number.substr(0, point) : number;
}

std::string_view without_plus(std::string_view number) noexcept {
  return number.substr(number.starts_with('+') ? 1 : 0);
}

// True for the text after the comma of 1,000 or 1,000.00 or 12,5.
bool may_end_number(std::string_view text) noexcept {
  return text.find_first_not_of("0123456789.") == std::string_view::npos &&
         text.substr(0, text.find('.')).size() <= 3 && std::ranges::count(text, '.') <= 1;
}

// The name of a kind in lower case; any other text unchanged.
std::string_view in_lower_case(std::string_view kind) noexcept {
  if (kind_of(kind)) {
    return kind;
  }
  const auto is_same_letter = [](char given, char lower) {
    return given == lower || given == lower - 'a' + 'A';
  };
  for (const std::string_view name : {"deposit", "withdraw", "transfer"}) {
    if (std::ranges::equal(kind, name, is_same_letter)) {
      return name;
    }
  }
  return kind;
}

bool is_blank(std::string_view cell) {
  return cell.empty() || (static_cast<unsigned char>(cell[0]) >= 0x80 && normal_text(cell) == "");
}

struct reason_text {
  std::string_view name;
  std::string_view rule;
};

constexpr std::array<reason_text, 12> reason_texts = {{
    {"too_long", "a line can have 65536 bytes"},
    {"not_utf8", "the text must be Unicode; save the file as CSV UTF-8"},
    {"bad_quotes",
     "a cell that begins with a quote must end with one, within 100 lines and before the next "
     "transaction"},
    {"column_count",
     "a line must have the cells and the separator of the header; put a name with a separator in "
     "quotes"},
    {"bad_id", "id must be a whole number from 1, without thousands separators or exponent"},
    {"id_not_increasing", "each id must be greater than the one before"},
    {"unknown_kind", "kind must be deposit, withdraw or transfer"},
    {"rounded_account",
     "an account number with an exponent, or with decimals after more than 15 digits, may have "
     "lost digits; export the column as text"},
    {"bad_account",
     "account must be a name without line breaks or other control characters, and not a missing "
     "value such as NULL"},
    {"bad_amount",
     "amount_cents must be a whole number from 1, without thousands separators, exponent or unit"},
    {"bad_other_account",
     "other_account must be a name without control characters in a transfer, and otherwise empty; "
     "a missing value such as NULL counts as empty"},
    {"same_account", "a transfer needs two different accounts"},
}};

// Invalid UTF-8 was excluded before.
bool is_account(std::string_view text) noexcept { return !text.empty() && !contains_control(text); }

}  // namespace

std::string_view to_string(reject_reason reason) noexcept {
  return reason_texts[static_cast<std::size_t>(reason)].name;
}

std::string_view rule_of(reject_reason reason) noexcept {
  return reason_texts[static_cast<std::size_t>(reason)].rule;
}

parsed_line line_parser::parse(const line& read) {
  relied_on_line_end_ = false;
  if (read.too_long) {
    return reject_reason::too_long;
  }
  const bool is_normal = is_ascii(read.text) || is_surely_normal(read.text);
  const bool is_unicode = is_normal || is_utf8(read.text);
  if (!is_unicode && rules_ == csv_rules::version_1) {
    return reject_reason::not_utf8;
  }
  if (!splitter_.split(read.text, layout_.separator)) {
    return is_unicode ? reject_reason::bad_quotes : reject_reason::not_utf8;
  }
  const std::span<const std::string_view> cells = splitter_.cells();
  if (std::ranges::all_of(cells, is_blank)) {
    return blank_line{};
  }
  if (!has_all_cells(read)) {
    return is_unicode ? reject_reason::column_count : reject_reason::not_utf8;
  }
  const parsed_line parsed = parse_cells(read, is_normal);
  if (std::holds_alternative<transaction>(parsed)) {
    common_cells_ = common_cells_.value_or(cells.size()) == cells.size() ? cells.size() : 0;
  }
  return parsed;
}

parsed_line line_parser::parse_cells(const line& read, bool is_normal) {
  const std::span<const std::string_view> cells = splitter_.cells();
  columns parts;
  for (std::size_t column = 0; column < column_count; ++column) {
    const std::size_t position = layout_.positions[column];
    parts[column] = position < cells.size() ? cells[position] : std::string_view();
    if (!is_normal && !is_surely_normal(parts[column])) {
      if (!is_utf8(parts[column])) {
        return reject_reason::not_utf8;
      }
      // A control character is invalid in each column.
      normal_cells_[column] = normal_text(parts[column]).value_or("\x7F");
      parts[column] = normal_cells_[column];
    }
  }
  auto& [id, kind, account, amount, other_account] = parts;
  id = without_zero_fraction(id);
  kind = in_lower_case(kind);
  amount = without_zero_fraction(amount);
  bool is_rounded = false;
  if (rules_ != csv_rules::version_1) {
    id = without_plus(id);
    amount = without_plus(amount);
    is_rounded = !read_accounts(parts);
  }
  if (layout_.cells > column_count && encloses_transaction(read.text, id)) {
    return reject_reason::bad_quotes;
  }
  return transaction_in(parts, is_rounded);
}

// Replaces both cells with their accounts. Returns false if a number may be rounded.
bool line_parser::read_accounts(columns& parts) {
  auto& [id, kind, account, amount, other_account] = parts;
  if (!other_account.empty() && (kind == "deposit" || kind == "withdraw") &&
      names_.take_as_missing(other_account)) {
    other_account = {};
  }
  for (std::string_view* const cell : {&account, &other_account}) {
    const std::optional<std::string_view> name = names_.account_in(*cell);
    if (!name) {
      return false;
    }
    *cell = *name;
  }
  return true;
}

void line_parser::continue_after(const line_parser& earlier, const parsed_line& settled) {
  last_id_ = earlier.last_id_;
  relied_on_line_end_ = earlier.relied_on_line_end_;
  if (const auto* booked = std::get_if<transaction>(&settled)) {
    names_.keep(booked->account);
    names_.keep(booked->other_account);
  }
}

// Two stray quotes in a further column, such as ditto marks, would hide the rows between them. A
// line with the row's own id is the rest of the row.
bool line_parser::encloses_transaction(std::string_view row, std::string_view id) const {
  for (std::size_t end = row.find_first_of("\r\n"); end != std::string_view::npos;) {
    row.remove_prefix(end + 1);
    end = row.find_first_of("\r\n");
    std::string text(row.substr(0, end));
    std::erase(text, '"');
    line_parser parser(layout_, rules_);
    parser.common_cells_ = common_cells_;
    if (std::holds_alternative<transaction>(parser.parse({0, text})) &&
        parser.last_id_ != static_cast<std::uint64_t>(positive_number(id))) {
      return true;
    }
  }
  return false;
}

// A wrong number of cells may mean that cells have moved into other columns. It is accepted
// after a last column other_account, because a moved cell there makes a deposit invalid. After
// other columns, empty cells are accepted if all transactions had them, or if no cell looks split.
bool line_parser::has_all_cells(const line& read) noexcept {
  const std::span<const std::string_view> cells = splitter_.cells();
  if (cells.size() >= layout_.named_cells && cells.size() <= layout_.cells) {
    // Text without a column name may have moved there.
    return std::ranges::all_of(cells.subspan(layout_.named_cells), &std::string_view::empty);
  }
  if (layout_.positions.back() + 1 != layout_.named_cells) {
    return rules_ != csv_rules::version_1 && cells.size() > layout_.cells &&
           std::ranges::all_of(cells.subspan(layout_.named_cells), &std::string_view::empty) &&
           (common_cells_ == cells.size() || !may_have_split_cell());
  }
  if (cells.size() > layout_.cells) {
    return std::ranges::all_of(cells.subspan(layout_.named_cells), &std::string_view::empty);
  }
  // Without a line end, the file may have been cut off within the amount.
  relied_on_line_end_ = cells.size() + 1 == layout_.named_cells && read.end_bytes != 0;
  return relied_on_line_end_;
}

// True if a separator without quotes may have split a value, as in 1,000 or Doe, Jane. The row has
// more cells than the header.
bool line_parser::may_have_split_cell() const noexcept {
  const std::span<const std::string_view> cells = splitter_.cells();
  const auto [id, kind, account, amount, other_account] = layout_.positions;
  const bool may_have_moved_amount =
      positive_number(without_plus(without_zero_fraction(cells[amount + 1]))) != 0;
  // A split before the kind makes the row invalid, and a split after all five columns is harmless.
  for (std::size_t at = kind + 1; at <= std::ranges::max(layout_.positions); ++at) {
    const std::string_view next = cells[at + 1];
    if (cells[at].empty() || next.empty() || is_missing_word(cells[at])) {
      continue;
    }
    // The rest of a text would not be a valid id or amount.
    const bool may_end_text =
        at + 1 != id && at + 1 != amount && (at > amount || may_have_moved_amount);
    if (at == id || at == amount ? may_end_number(next) : may_end_text) {
      return true;
    }
  }
  return false;
}

parsed_line line_parser::parse_verbatim(const line& read) noexcept {
  if (read.text.empty()) {
    return blank_line{};
  }
  if (read.too_long) {
    return reject_reason::too_long;
  }
  if (!is_utf8(read.text)) {
    return reject_reason::not_utf8;
  }
  const std::optional<columns> parts = split(read.text);
  if (!parts) {
    return reject_reason::column_count;
  }
  return transaction_in(*parts);
}

parsed_line line_parser::transaction_in(const columns& parts, bool is_rounded) noexcept {
  const auto& [id_text, kind_text, account, amount_text, other_account] = parts;
  const auto id = static_cast<std::uint64_t>(positive_number(id_text));
  id_read_ = id;
  if (id == 0) {
    return reject_reason::bad_id;
  }
  if (id <= last_id_) {
    return reject_reason::id_not_increasing;
  }
  const std::optional<transaction_kind> kind = kind_of(kind_text);
  if (!kind) {
    return reject_reason::unknown_kind;
  }
  if (is_rounded) {
    return reject_reason::rounded_account;
  }
  if (!is_account(account)) {
    return reject_reason::bad_account;
  }
  const std::int64_t amount_cents = positive_number(amount_text);
  if (amount_cents == 0) {
    return reject_reason::bad_amount;
  }
  const bool transfer = *kind == transaction_kind::transfer;
  if (transfer ? !is_account(other_account) : !other_account.empty()) {
    return reject_reason::bad_other_account;
  }
  if (transfer && account == other_account) {
    return reject_reason::same_account;
  }
  last_id_ = id;
  return transaction{id, *kind, account, amount_cents, other_account};
}

}  // namespace ledger
