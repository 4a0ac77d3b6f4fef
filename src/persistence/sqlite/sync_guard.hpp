/// @file
/// `sync_guard`: an operating system interface for SQLite that stays safe after a failed sync.
/// Decision 151 has the reasons.
#pragma once

#include <memory>
#include <string>

struct sqlite3_vfs;

namespace casty::sqlite {

/// After a failed sync, the kernel may drop the pages that it could not write, and still show them
/// to readers. A later sync then succeeds without them. The guard adds two rules to the interface
/// below it:
///
/// 1. An open file whose sync has failed refuses all later changes and syncs.
/// 2. A write-ahead log is written again and synced when it is opened, before SQLite reads it. If
///    the disk is full, the log can still be read, and this step precedes its first change or sync.
///
/// The database itself needs no such step. SQLite keeps the log until a checkpoint has been synced,
/// and each connection begins its first checkpoint with the first page of the log.
///
/// The guard also reports an exhausted quota as a full disk.
///
/// @thread  Any.
class sync_guard {
 public:
  /// Registers the interface under `name`, until the destruction.
  ///
  /// @param base  Outlives the guard.
  sync_guard(sqlite3_vfs& base, std::string name);
  sync_guard(const sync_guard&) = delete;
  sync_guard& operator=(const sync_guard&) = delete;
  ~sync_guard();

  [[nodiscard]] const char* name() const noexcept { return name_.c_str(); }

 private:
  struct layer;

  std::string name_;
  std::unique_ptr<layer> layer_;
};

/// The name of the guard over `read_checking_vfs`.
[[nodiscard]] const char* guarded_vfs();

}  // namespace casty::sqlite
