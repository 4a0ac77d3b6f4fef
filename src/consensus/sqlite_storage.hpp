/// @file
/// Stores a Raft log in one SQLite file, which survives the process and a loss of power.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "consensus/raft_storage.hpp"

namespace casty::consensus {

/// Runs work that may block, such as disk writes, outside of the event loop.
class disk_thread {
 public:
  /// Runs `work` after all earlier work, and then `done` on the event loop.
  virtual void run(std::function<void()> work, std::function<void()> done) = 0;

 protected:
  ~disk_thread() = default;
};

/// Each write is one transaction, which is synced to the disk. Each row has a checksum. If a row is
/// damaged, the whole log is discarded: without its newest entries or its vote, the member could
/// break promises that it has made. After an error of the disk, the file stays locked, and the next
/// call opens it again.
class sqlite_storage final : public raft_storage {
 public:
  using damage_report = std::function<void(std::string_view damage)>;

  /// Opens or creates the file, and locks it.
  ///
  /// @param thread  Outlives the storage, and closes the file after its end.
  /// @param report  Called by the constructor or by `load`, before a damaged log is deleted.
  /// @throws  `casty::error` with unavailable, also if another process has the file open.
  ///          `disk_outage` if the disk cannot create the file.
  sqlite_storage(const std::string& path, disk_thread& thread, damage_report report = {});
  sqlite_storage(const sqlite_storage&) = delete;
  sqlite_storage& operator=(const sqlite_storage&) = delete;
  ~sqlite_storage() override;

  /// Counts as a restart, so call it once.
  [[nodiscard]] std::optional<stored_log> load() override;
  [[nodiscard]] stored_log create(const log_identity& identity, snapshot founded) override;
  void write(storage_write written, write_result done) override;
  void keep_note(std::string note) override;

  /// The damage for which a log was discarded; empty if there was none.
  [[nodiscard]] const std::string& damage() const noexcept { return damage_; }

 private:
  class log_file;

  void open();
  void discard(const error& reason);

  std::string path_;
  disk_thread& thread_;
  damage_report report_;
  std::string damage_;
  std::shared_ptr<log_file> file_;    // shared with the writes on the thread
  std::shared_ptr<const int> alive_;  // ends with this object, and later results are ignored
};

}  // namespace casty::consensus
