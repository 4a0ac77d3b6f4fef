/// @file
/// The first step of `casty journal check --file`: the checksums of an archive.
#pragma once

#include "arguments.hpp"

namespace tool {

/// Checks the file as an import does, and prints one line. Does nothing for another kind of file.
///
/// @throws  `std::runtime_error` if the archive is damaged or incomplete.
void check_archive(const arguments& asked);

}  // namespace tool
