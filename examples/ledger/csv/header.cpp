#include "ledger/csv/header.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "ledger/csv/cells.hpp"
#include "ledger/csv/normal_text.hpp"
#include "ledger/line_parser.hpp"
#include "ledger/rejects.hpp"

namespace ledger {

namespace {

constexpr std::string_view all_separators = ",;\t|";
constexpr std::array<std::string_view, column_count> column_names = {
    "id", "kind", "account", "amount_cents", "other_account"};

// "Amount Cents", "amountCents" and "amount_cents" have the same key.
std::string key_of(std::string_view name) {
  std::string key;
  for (const char character : normal_text(name).value_or("")) {
    if (character >= 'A' && character <= 'Z') {
      key += static_cast<char>(character - 'A' + 'a');
    } else if (std::string_view(" _-\r\n").find(character) == std::string_view::npos) {
      key += character;
    }
  }
  return key;
}

// A row, read as a header.
struct candidate {
  column_layout layout = {};
  std::array<std::size_t, column_count> counts = {};  // of the cells that name each column

  [[nodiscard]] std::size_t columns_found() const {
    return column_count - static_cast<std::size_t>(std::ranges::count(counts, std::size_t{0}));
  }
};

candidate candidate_with(std::string_view row, char separator) {
  candidate result;
  cell_splitter splitter;
  if (!splitter.split(row, separator)) {
    return result;
  }
  result.layout = {.separator = separator, .cells = splitter.cells().size(), .named_cells = 0};
  for (std::size_t at = 0; at < splitter.cells().size(); ++at) {
    if (splitter.cells()[at].empty()) {
      continue;
    }
    result.layout.named_cells = at + 1;
    static const auto keys = [] {
      std::array<std::string, column_count> all;
      std::ranges::transform(column_names, all.begin(), key_of);
      return all;
    }();
    const auto column = static_cast<std::size_t>(
        std::ranges::find(keys, key_of(splitter.cells()[at])) - keys.begin());
    if (column < column_count) {
      result.layout.positions[column] = at;
      ++result.counts[column];
    }
  }
  return result;
}

candidate best_candidate(std::string_view row) {
  candidate best;
  for (const char separator : all_separators) {
    const candidate next = candidate_with(row, separator);
    if (next.columns_found() > best.columns_found()) {
      best = next;
    }
  }
  return best;
}

std::string_view separators_of(const column_layout& layout) {
  return all_separators.substr(all_separators.find(layout.separator), 1);
}

// A quick check, since a file may have millions of rejected rows.
bool may_be_header(std::string_view row) {
  const auto contains = [row](std::string_view word) {
    const auto is_same_letter = [](char given, char lower) {
      return given == lower || given == lower - 'a' + 'A';
    };
    return !std::ranges::search(row, word, is_same_letter).empty();
  };
  return contains("kind") || contains("amount") || contains("other");
}

struct title_row {
  std::uint64_t number;
  std::string text;
  candidate as_header;
};

class header_search {
 public:
  header_search(line_reader& lines, const std::string& name) : lines_(lines), name_(name) {}

  [[nodiscard]] header run() {
    lines_.set_format(
        {.separators = all_separators, .carriage_ends_line = true, .skipped_bytes_max = 0});
    while (const std::optional<line> row = lines_.next()) {
      if (row->too_long) {
        fail("line " + std::to_string(row->number) + " has more than " +
             std::to_string(line_bytes_max) + " bytes");
      }
      if (!row->text.empty()) {
        const candidate found = best_candidate(row->text);
        if (found.columns_found() == column_count) {
          return accept(found, row->number);
        }
        titles_.push_back({row->number, std::string(row->text), found});
      }
      if (titles_.size() > title_rows_max) {
        fail_without_header(" in its first " + std::to_string(titles_.size()) + " rows");
      }
      if (lines_.bytes_taken() > title_bytes_max) {
        fail_without_header(" in its first " + std::to_string(title_bytes_max) + " bytes");
      }
    }
    if (titles_.empty()) {
      fail("it is empty");
    }
    fail_without_header("");
  }

 private:
  [[nodiscard]] header accept(const candidate& found, std::uint64_t number) const {
    const std::string place = "the header in line " + std::to_string(number);
    for (std::size_t column = 0; column < column_count; ++column) {
      if (found.counts[column] > 1) {
        fail(place + " has the column " + std::string(column_names[column]) + " more than once");
      }
    }
    const auto misplaced_row = [&](csv_rules rules) -> std::string {
      line_parser parser(found.layout, rules);
      for (const title_row& each : titles_) {
        if (std::holds_alternative<transaction>(parser.parse({each.number, each.text}))) {
          return "line " + std::to_string(each.number) + " is a transaction, but precedes " + place;
        }
      }
      return {};
    };
    if (const std::string cause = misplaced_row(csv_rules::version_1); !cause.empty()) {
      fail(cause);
    }
    const std::string cause = misplaced_row(csv_rules::version_2);
    return {found.layout,
            {.separators = separators_of(found.layout),
             .carriage_ends_line = lines_.last_end_was_carriage(),
             .skipped_bytes_max = long_line_bytes_max},
            cause.empty() ? "" : cause + "; begin the file with the header"};
  }

  // Names the row that is nearest to a header.
  [[noreturn]] void fail_without_header(const std::string& range) const {
    std::string cause = "it has no header" + range;
    const auto nearest = std::ranges::max_element(
        titles_, {}, [](const title_row& each) { return each.as_header.columns_found(); });
    if (nearest != titles_.end()) {
      cause +=
          ": line " + std::to_string(nearest->number) + " (" + reject_text(nearest->text) + ")";
      std::string_view joint = " lacks ";
      for (std::size_t column = 0; column < column_count; ++column) {
        if (nearest->as_header.counts[column] == 0) {
          cause.append(std::exchange(joint, ", ")).append(column_names[column]);
        }
      }
    }
    fail(cause);
  }

  [[noreturn]] void fail(const std::string& cause) const {
    throw file_error("cannot use " + name_ + ": " + cause + "; begin the file with the header " +
                     std::string(header_text));
  }

  line_reader& lines_;
  const std::string& name_;
  std::vector<title_row> titles_;
};

}  // namespace

header find_header(line_reader& lines, const std::string& name) {
  return header_search(lines, name).run();
}

std::optional<header> further_header(const line& row, const column_layout& layout,
                                     line_format format) {
  if (row.too_long || !may_be_header(row.text)) {
    return std::nullopt;
  }
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  const candidate found = best_candidate(
      row.text.substr(row.text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0));
  if (std::ranges::all_of(found.counts, [](std::size_t count) { return count == 1; })) {
    format.separators = separators_of(found.layout);
    return header{found.layout, format};
  }
  constexpr std::size_t header_names_min = 3;
  if (found.columns_found() < header_names_min) {
    return std::nullopt;
  }
  for (std::size_t column = 0; column < column_count; ++column) {
    if (found.counts[column] != 0 && found.layout.positions[column] != layout.positions[column]) {
      return header{layout, format,
                    "line " + std::to_string(row.number) + " (" + reject_text(row.text) +
                        ") is a header with other columns; name each of " +
                        std::string(header_text) + " once"};
    }
  }
  return std::nullopt;
}

}  // namespace ledger
