/// @file
/// The texts of `--help`.
#pragma once

#include <string>

namespace tool {

/// @param command  Its words after `casty`, such as "cluster members"; empty for the program.
[[nodiscard]] const char* help_of(const std::string& command);

}  // namespace tool
