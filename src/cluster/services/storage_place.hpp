/// @file
/// Checks of the option `storage` against the files of this machine.
#pragma once

#include <cstdint>
#include <string>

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

struct storage_record {
  std::string name = {};       // without secrets; empty if the storage is not known
  std::uint64_t identity = 0;  // see journal_identity.hpp

  friend bool operator==(const storage_record&, const storage_record&) = default;
};

// The functions that use the records of a `data_dir` throw `casty::error` if the disk fails.

/// The storage of the previous start.
[[nodiscard]] storage_record recorded_storage(const std::string& data_dir);
void record_storage(const std::string& data_dir, const storage_record& record);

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
void record_addresses(const std::string& data_dir, const node_addresses& addresses);

/// A path that still names the same file after the program has changed its working directory. An
/// empty path stays empty.
[[nodiscard]] std::string resolved_path(const std::string& path);

}  // namespace casty::cluster
