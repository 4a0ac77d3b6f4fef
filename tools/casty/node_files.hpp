/// @file
/// Passes files between this program and a node that may see other folders under the same paths.
///
/// systemd gives a service its own /tmp, and makes most folders read-only for it. This program runs
/// as the user of the node, so it reaches the node's view through /proc.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "node_client.hpp"
#include "os/cleanup_guard.hpp"
#include "os/descriptor.hpp"
#include "os/files.hpp"

namespace tool {

/// The functions throw `std::runtime_error`. A path is absolute, or "-" for the standard input or
/// output.
class node_files {
 public:
  explicit node_files(const node_client& node);
  node_files(const node_files&) = delete;
  node_files& operator=(const node_files&) = delete;
  /// Removes the files that it has passed. After a signal, they stay while the node uses them.
  ~node_files();

  /// Returns the path at which the node shall write the file that belongs at `path`.
  [[nodiscard]] std::string output_for(const std::string& path);
  /// Comes after the node has written that file. It fails unless `path` has it afterwards.
  void fetch(const std::string& written, const std::string& path) const;
  /// Returns the path at which the node can read the file, and copies it there if necessary.
  [[nodiscard]] std::string input_for(const std::string& path);

 private:
  /// Whether the node finds the same file or folder there. True if that is unknown.
  [[nodiscard]] bool shares(const std::filesystem::path& path) const;
  /// Returns a new path in a folder that both processes can use, as the node sees it.
  [[nodiscard]] std::string staged_path();
  void open_staging(const std::string& parent, const std::string& name);

  const node_client& node_;
  casty::os::process_id process_;
  std::string root_;         // of the node; empty: unknown
  std::string staging_;      // empty until it is needed
  std::string own_staging_;  // the same folder, by a path that outlives the node
  casty::os::held_folder staging_parent_;
  casty::os::descriptor staging_lock_;
  unsigned staged_files_ = 0;
  std::optional<casty::os::cleanup_guard> guard_;
};

}  // namespace tool
