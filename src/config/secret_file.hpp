/// @file
/// Reads a secret or a token from a file.
#pragma once

#include <string>

namespace casty::detail {

/// Returns the only line of the file, without a byte order mark and surrounding white space.
///
/// @param key  The option that names the file, for errors. No error contains the content.
/// @throws  `casty::error` with unavailable if the file cannot be read, or else with bad_argument.
[[nodiscard]] std::string read_secret_file(const std::string& key, const std::string& path);

}  // namespace casty::detail
