/// @file
/// Stores a Raft log in one SQLite file, which survives the process and a loss of power.
#pragma once

#include <exception>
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

  /// The first use opens or creates the file and its folder, and locks the file. That fails with
  /// unavailable if another process has it open.
  ///
  /// @param thread  Outlives the storage, and closes the file after its end.
  /// @param report  Called when a damaged log was deleted.
  sqlite_storage(const std::string& path, disk_thread& thread, damage_report report = {});
  sqlite_storage(const sqlite_storage&) = delete;
  sqlite_storage& operator=(const sqlite_storage&) = delete;
  ~sqlite_storage() override;

  /// Counts as a restart, so call it once.
  [[nodiscard]] std::optional<stored_log> load() override;
  void open(bool loads, open_result done) override;
  [[nodiscard]] stored_log create(const log_identity& identity, snapshot founded) override;
  void write(storage_write written, write_result done) override;
  void keep_note(std::string note) override;
  void keep_stopped(const std::vector<std::uint64_t>& members) override;

 private:
  class log_file;
  class log_place;

  /// @param done  May be empty. It gets the `casty::error` of the work, or null.
  void run_on_thread(std::function<void(log_place&)> work,
                     std::function<void(const std::exception_ptr&)> done);
  void report(const std::string& damage) const;

  disk_thread& thread_;
  damage_report report_;
  std::shared_ptr<log_place> place_;  // shared with the work on the thread
  std::shared_ptr<const int> alive_;  // ends with this object, and later results are ignored
};

}  // namespace casty::consensus
