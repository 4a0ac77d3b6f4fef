/// @file
/// Lays out tables and long lines for people.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace tool {

using row = std::vector<std::string>;

/// Columns are as wide as their longest text. The first row is the heading.
[[nodiscard]] std::string table(const std::vector<row>& rows);
/// Breaks lines between words, and indents their continuations. Only a word that is longer than a
/// line is split.
[[nodiscard]] std::string wrapped(const std::string& text, std::size_t columns);

}  // namespace tool
