/// @file
/// `casty journal check --file` for an archive.
#pragma once

#include "arguments.hpp"

namespace tool {

/// Checks the file in its place, as an import does, and prints the result.
///
/// @returns  False, without an effect, for another kind of file.
/// @throws   `std::runtime_error` if the archive is damaged or incomplete.
[[nodiscard]] bool check_archive(const arguments& asked);

}  // namespace tool
