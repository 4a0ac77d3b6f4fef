#include "table.hpp"

#include <algorithm>
#include <cstddef>

namespace tool {

std::string table(const std::vector<row>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const row& each : rows) {
    for (std::size_t column = 0; column < each.size(); ++column) {
      widths[column] = std::max(widths[column], each[column].size());
    }
  }
  std::string result;
  for (const row& each : rows) {
    std::string line;
    for (std::size_t column = 0; column < each.size(); ++column) {
      line += each[column] + std::string(widths[column] - each[column].size() + 2, ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    result += line + '\n';
  }
  return result;
}

}  // namespace tool
