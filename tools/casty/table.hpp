/// @file
/// Lays out a table for people.
#pragma once

#include <string>
#include <vector>

namespace tool {

using row = std::vector<std::string>;

/// Columns are as wide as their longest text. The first row is the heading.
[[nodiscard]] std::string table(const std::vector<row>& rows);

}  // namespace tool
