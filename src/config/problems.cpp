#include "config/problems.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "casty/config/load.hpp"

namespace casty::detail {

namespace {

std::string line_of(const problem& found, std::string_view file) {
  return config_error(file, found.position.line, found.position.column, found.text).what();
}

}  // namespace

std::vector<std::string> warnings_or_throw(std::vector<problem> problems, std::string_view file) {
  constexpr std::size_t reported_problems_max = 50;
  // With clang, `stable_sort` of libstdc++ 12 gives a deprecation warning.
  std::multimap<toml::source_position, problem> in_order;
  for (problem& each : problems) {
    const toml::source_position position = each.position;
    in_order.emplace(position, std::move(each));
  }
  std::vector<std::string> warnings;
  std::vector<problem> mistakes;
  for (auto& [position, each] : in_order) {
    each.is_warning ? warnings.push_back(line_of(each, file)) : mistakes.push_back(std::move(each));
  }
  if (mistakes.empty()) {
    return warnings;
  }
  std::string text = mistakes.front().text;
  for (std::size_t at = 1; at < std::min(mistakes.size(), reported_problems_max); ++at) {
    text += '\n' + line_of(mistakes[at], file);
  }
  if (mistakes.size() > reported_problems_max) {
    text += "\nand " + std::to_string(mistakes.size() - reported_problems_max) + " more";
  }
  throw config_error(file, mistakes.front().position.line, mistakes.front().position.column, text);
}

}  // namespace casty::detail
