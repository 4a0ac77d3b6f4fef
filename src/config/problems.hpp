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
};

/// Returns the warnings, in the order of the file.
///
/// @throws  One `config_error` with a line for each mistake.
[[nodiscard]] std::vector<std::string> warnings_or_throw(std::vector<problem> problems,
                                                         std::string_view file);

}  // namespace casty::detail
