/// @file
/// The replicated journal of a cluster on this machine: a folder with a SQLite file for each node.
#pragma once

#include <string>

#include "ledger/signals.hpp"

namespace ledger {

/// The number of nodes that have written to the folder. 0 if there is no such folder.
[[nodiscard]] unsigned nodes_in(const std::string& folder);

/// Locks the folder for this process, which may pass the files to its nodes.
class node_files {
 public:
  /// Opens or creates the folder. Waits if nodes of an earlier run are still ending.
  ///
  /// @param fresh  Renames an existing folder to a numbered name, and creates a new one.
  /// @throws       file_error, casty::error: another process uses the folder, it has other files,
  ///               it belongs to another number of nodes, or a file is missing or is not a journal.
  node_files(std::string folder, unsigned nodes, bool fresh, signals& stopped);

  /// @param number  Of the node, from 1.
  [[nodiscard]] std::string file_of(unsigned number) const;

 private:
  class folder_lock {
   public:
    folder_lock() = default;
    folder_lock(const folder_lock&) = delete;
    folder_lock& operator=(const folder_lock&) = delete;
    ~folder_lock();

    /// Creates the folder if necessary. Releases the folder that was locked before.
    void acquire(const std::string& folder);

   private:
    int descriptor_ = -1;
  };

  void put_aside(signals& stopped);
  void create_files() const;
  void check_files(unsigned written_by) const;

  std::string folder_;
  unsigned nodes_;
  folder_lock lock_;
};

}  // namespace ledger
