/// @file
/// The mistakes and warnings of a configuration file, and their report.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/toml.hpp"

namespace casty::detail {

struct problem {
  toml::source_position position;
  std::string text;
  bool is_warning = false;
  bool is_likely_mistake = false;  // of a warning: see `configuration::likely_mistakes`
};

/// The text with its place.
[[nodiscard]] std::string line_of(const problem& found, std::string_view file);

/// Returns the warnings, in the order of the file.
///
/// @throws  One `config_error` with a line for each mistake.
[[nodiscard]] std::vector<std::string> warnings_or_throw(std::vector<problem> problems,
                                                         std::string_view file);

}  // namespace casty::detail
