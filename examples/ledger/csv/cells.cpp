#include "ledger/csv/cells.hpp"

#include <algorithm>
#include <cstddef>

namespace ledger {

namespace {

constexpr std::size_t nowhere = std::string_view::npos;

bool is_white_space(char character) noexcept {
  return character == ' ' || character == '\t' || character == '\r' || character == '\n';
}

std::string_view trimmed(std::string_view text) noexcept {
  while (!text.empty() && is_white_space(text.front())) {
    text.remove_prefix(1);
  }
  while (!text.empty() && is_white_space(text.back())) {
    text.remove_suffix(1);
  }
  return text;
}

// Skips what may stand between a quote and a separator.
std::size_t skip_padding(std::string_view text, std::size_t at,
                         std::string_view separators) noexcept {
  constexpr std::string_view no_break_space = "\xC2\xA0";
  while (at < text.size()) {
    if (is_white_space(text[at]) && separators.find(text[at]) == nowhere) {
      ++at;
    } else if (text.substr(at).starts_with(no_break_space)) {
      at += no_break_space.size();
    } else {
      break;
    }
  }
  return at;
}

// The first quote that is not doubled.
std::size_t closing_quote(std::string_view text, std::size_t from) noexcept {
  std::size_t at = text.find('"', from);
  while (at != nowhere && text.substr(at).starts_with("\"\"")) {
    at = text.find('"', at + 2);
  }
  return at;
}

struct scanned_cell {
  std::string_view content;
  std::size_t end;  // the position of the separator, or the size of the text
  bool is_quoted;
  quote_state state;
};

scanned_cell scan_cell(std::string_view text, std::size_t from, std::string_view separators,
                       bool in_quotes) noexcept {
  if (!in_quotes) {
    from = skip_padding(text, from, separators);
    if (!text.substr(from).starts_with('"')) {
      const std::size_t end = std::min(text.find_first_of(separators, from), text.size());
      return {text.substr(from, end - from), end, false, quote_state::closed};
    }
    ++from;
  }
  const std::size_t quote = closing_quote(text, from);
  if (quote == nowhere) {
    return {{}, text.size(), true, quote_state::open};
  }
  const std::size_t end = skip_padding(text, quote + 1, separators);
  const bool ends_cell = end == text.size() || separators.find(text[end]) != nowhere;
  return {text.substr(from, quote - from), end, true,
          ends_cell ? quote_state::closed : quote_state::malformed};
}

// Leading apostrophes are skipped, so that `'=1` and `=1` give different cells.
bool looks_like_formula(std::string_view text) noexcept {
  const std::size_t first = text.find_first_not_of("' ");
  return first != nowhere && std::string_view("=+-@").find(text[first]) != nowhere;
}

}  // namespace

quote_state quote_state_after(std::string_view text, std::string_view separators,
                              bool in_quotes) noexcept {
  scanned_cell cell = scan_cell(text, 0, separators, in_quotes);
  while (cell.state == quote_state::closed && cell.end < text.size()) {
    cell = scan_cell(text, cell.end + 1, separators, false);
  }
  return cell.state;
}

bool cell_splitter::split(std::string_view row, char separator) {
  cells_.clear();
  if (row.find('"') != nowhere) {
    return split_quoted(row, separator);
  }
  for (std::size_t end = row.find(separator); end != nowhere; end = row.find(separator)) {
    cells_.push_back(trimmed(row.substr(0, end)));
    row.remove_prefix(end + 1);
  }
  cells_.push_back(trimmed(row));
  return true;
}

bool cell_splitter::split_quoted(std::string_view row, char separator) {
  // The cells point into this text, so it must not move while it grows.
  unescaped_.clear();
  unescaped_.reserve(row.size());
  for (std::size_t from = 0; from <= row.size();) {
    const scanned_cell cell = scan_cell(row, from, {&separator, 1}, false);
    if (cell.state != quote_state::closed) {
      return false;
    }
    cells_.push_back(trimmed(cell.is_quoted ? unescaped(cell.content) : cell.content));
    from = cell.end + 1;
  }
  return true;
}

std::string_view cell_splitter::unescaped(std::string_view content) {
  const std::size_t begin = unescaped_.size();
  for (std::size_t at = 0; at < content.size(); at += content[at] == '"' ? 2U : 1U) {
    unescaped_ += content[at];
  }
  return std::string_view(unescaped_).substr(begin);
}

std::string csv_cell(std::string_view text) {
  // Spreadsheets of many countries split at semicolons.
  const bool needs_quotes =
      text.find_first_of("\",;\t\r\n") != nowhere || trimmed(text).size() != text.size();
  std::string cell = needs_quotes ? "\"" : "";
  if (looks_like_formula(text)) {
    cell += '\'';
  }
  for (const char character : text) {
    if (character == '"') {
      cell += '"';
    }
    cell += character;
  }
  if (needs_quotes) {
    cell += '"';
  }
  return cell;
}

}  // namespace ledger
