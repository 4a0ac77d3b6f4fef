/// @file
/// Checks of the option `storage` against the files of this machine.
#pragma once

#include <string>
#include <string_view>

namespace casty::cluster {

/// Returns the absolute path of a SQLite storage. An existing file always passes.
///
/// @param config_file  Empty if the node has none.
/// @throws             `casty::error` with bad_argument, if creating the file would be a mistake.
[[nodiscard]] std::string checked_sqlite_path(const std::string& path,
                                              const std::string& config_file);

/// Returns a URI of PostgreSQL without its user and parameters, which may contain a password.
[[nodiscard]] std::string uri_without_secrets(std::string_view uri);

/// Records the storage in `data_dir`, and returns that of the previous start; empty if it is not
/// known. The record only serves a warning, so failures are ignored.
[[nodiscard]] std::string exchange_recorded_storage(const std::string& data_dir,
                                                    const std::string& storage);

}  // namespace casty::cluster
