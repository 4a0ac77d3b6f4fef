#include "table.hpp"

#include <algorithm>
#include <cstddef>
#include <sstream>

namespace tool {

namespace {

// The characters of UTF-8.
bool begins_character(char byte) { return (static_cast<unsigned char>(byte) & 0xC0U) != 0x80U; }
std::size_t width_of(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count_if(text, begins_character));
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

std::string wrapped(const std::string& text, std::size_t columns) {
  const std::size_t indent = std::min(sizeof("PROBLEM "), columns / 4);
  std::istringstream lines(text);
  std::string result;
  for (std::string line; std::getline(lines, line);) {
    while (width_of(line) > columns) {
      std::size_t end = 0;
      for (std::size_t width = 0; width < columns || !begins_character(line[end]); ++end) {
        width += begins_character(line[end]) ? 1U : 0U;
      }
      if (const std::size_t space = line.rfind(' ', end); space > indent && space < end) {
        end = space;
      }
      result += line.substr(0, end) + '\n';
      line.replace(0, line.find_first_not_of(' ', end), indent, ' ');
    }
    result += line + '\n';
  }
  return result;
}

}  // namespace tool
