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

/// casty does not create the folder, because a volume may be missing.
/// @throws  `casty::error` with unavailable.
void check_folder_of_storage(const std::string& path);

/// Returns a URI of PostgreSQL without its user and parameters, which may contain a password.
[[nodiscard]] std::string uri_without_secrets(std::string_view uri);

/// The storage of the previous start; empty if it is not known.
[[nodiscard]] std::string recorded_storage(const std::string& data_dir);
/// The record only serves a check of the next start, so failures are ignored.
void record_storage(const std::string& data_dir, const std::string& storage);

[[nodiscard]] std::string default_data_dir_of(const std::string& file);
/// A default `data_dir` in the folder of `file` whose node has listened at this address, or empty.
[[nodiscard]] std::string find_data_dir_beside(const std::string& file, const std::string& address);
[[nodiscard]] std::string agreed_log_file_of(const std::string& data_dir);

/// HOST:PORT of a node, as its options name them.
struct node_addresses {
  std::string listening = {};
  std::string advertised = {};

  friend bool operator==(const node_addresses&, const node_addresses&) = default;
};

/// Of the previous start. One that is not known is empty.
[[nodiscard]] node_addresses recorded_addresses(const std::string& data_dir);
/// Ignores failures, like `record_storage`.
void record_addresses(const std::string& data_dir, const node_addresses& addresses);

/// A path that still names the same file after the program has changed its working directory. An
/// empty path stays empty.
[[nodiscard]] std::string resolved_path(const std::string& path);

}  // namespace casty::cluster
