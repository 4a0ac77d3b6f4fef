#include "table.hpp"

#include <algorithm>
#include <cstddef>

namespace tool {

namespace {

// The characters of UTF-8.
std::size_t width_of(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count_if(
      text, [](char each) { return (static_cast<unsigned char>(each) & 0xC0U) != 0x80U; }));
}

}  // namespace

std::string table(const std::vector<row>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const row& each : rows) {
    for (std::size_t column = 0; column < each.size(); ++column) {
      widths[column] = std::max(widths[column], width_of(each[column]));
    }
  }
  std::string result;
  for (const row& each : rows) {
    std::string line;
    for (std::size_t column = 0; column < each.size(); ++column) {
      line += each[column] + std::string(widths[column] - width_of(each[column]) + 2, ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    result += line + '\n';
  }
  return result;
}

}  // namespace tool
