#include "config/unknown_key.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <spdlog/fmt/fmt.h>

namespace casty::detail {

namespace {

// Levenshtein 1966: the number of letters to add, drop or change.
std::size_t distance(std::string_view left, std::string_view right) {
  std::vector<std::size_t> row(right.size() + 1);
  for (std::size_t each = 0; each < row.size(); ++each) {
    row[each] = each;
  }
  for (std::size_t i = 0; i < left.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i + 1);
    for (std::size_t j = 0; j < right.size(); ++j) {
      const std::size_t changed = diagonal + (left[i] == right[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({changed, row[j] + 1, row[j + 1] + 1});
    }
  }
  return row.back();
}

// Keys are compared without their unit, since a missing or wrong unit is a frequent mistake.
std::string_view without_unit(std::string_view key) {
  for (const std::string_view unit : {"_seconds", "_ms"}) {
    if (key.ends_with(unit)) {
      return key.substr(0, key.size() - unit.size());
    }
  }
  return key;
}

std::string remedy_for(std::string_view key, std::span<const std::string_view> known) {
  std::string key_list = "remove it, or use a known key: ";
  std::string_view nearest;
  std::size_t fewest = SIZE_MAX;
  for (const std::string_view each : known) {
    key_list.append(each == known.front() ? "" : ", ").append(each);
    const std::string_view name = without_unit(each);
    const std::size_t changes = distance(without_unit(key), name);
    if (changes < fewest && changes <= std::max<std::size_t>(2, name.size() / 3)) {
      nearest = each;
      fewest = changes;
    }
  }
  if (nearest.empty()) {  // the key may lack its last words
    const std::string beginning = std::string(without_unit(key)) + '_';
    const auto longer = std::ranges::find_if(
        known, [&](std::string_view each) { return each.starts_with(beginning); });
    nearest = longer == known.end() ? nearest : *longer;
  }
  return nearest.empty() ? key_list : "the nearest is '" + std::string(nearest) + "'";
}

// With the escapes that a key of TOML needs for control characters.
std::string on_one_line(std::string_view key) {
  std::string text;
  for (const char letter : key) {
    if (const auto byte = static_cast<unsigned char>(letter); byte < ' ' || byte == 0x7F) {
      text += fmt::format("\\u{:04X}", byte);
    } else {
      text += letter;
    }
  }
  return text;
}

}  // namespace

std::string unknown_key(std::string_view path, std::string_view key,
                        std::span<const std::string_view> known) {
  key = key.substr(0, shown_bytes_max);
  std::string text = "unknown key '" + on_one_line(key) + "'";
  if (!path.empty()) {
    text.append(" in [").append(on_one_line(path.substr(0, shown_bytes_max))).append("]");
  }
  return text + "; " + remedy_for(key, known);
}

bool is_misspelling(std::string written, std::string meant) {
  const auto is_digit = [](char letter) { return letter >= '0' && letter <= '9'; };
  std::erase_if(written, is_digit);
  std::erase_if(meant, is_digit);
  return written != meant && distance(written, meant) <= std::min<std::size_t>(2, meant.size() / 3);
}

}  // namespace casty::detail
