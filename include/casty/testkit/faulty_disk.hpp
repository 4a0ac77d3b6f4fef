/// @file
/// `faulty_disk`: a disk in memory for SQLite journals. Tests make it full, make a sync fail, or
/// cut its power.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "casty/persistence/journal.hpp"

namespace casty::testkit {

/// Written data is in a cache until it is synced. When the power fails, the cache is lost: some of
/// the writes after the last sync are on the disk, others are not, and the last one may be there in
/// part.
///
/// @thread  Any. The disk must outlive the journals on it.
class faulty_disk {
 public:
  /// @param seed  Determines which writes survive a power failure.
  explicit faulty_disk(std::uint64_t seed);
  faulty_disk(const faulty_disk&) = delete;
  faulty_disk& operator=(const faulty_disk&) = delete;
  ~faulty_disk();

  /// Opens the journal on this disk. Unlike on a real disk, it stays closed after a failed sync, so
  /// that a test can `repair` the disk first.
  /// @throws  Like `sqlite_journal`.
  [[nodiscard]] journal open();

  /// Makes the disk full from the `count`th write from now on.
  void fill_up_at(std::uint64_t count);
  /// Makes the `count`th sync from now fail. The data that it should have stored is lost, as on
  /// some kernels. Later syncs succeed.
  void fail_sync_at(std::uint64_t count);
  /// Makes all operations fail from the `count`th write or sync from now on.
  void lose_power_at(std::uint64_t count);
  /// Restores space and power. The content of the cache is lost. No journal may be open.
  void repair();

  /// Return the stored journal file, and replace it, for example by a damaged copy. No journal may
  /// be open.
  [[nodiscard]] std::string image() const;
  void restore(std::string image);

  /// Number of writes and syncs since the creation of the disk.
  [[nodiscard]] std::uint64_t writes() const noexcept;
  [[nodiscard]] std::uint64_t syncs() const noexcept;

  struct content;

 private:
  std::unique_ptr<content> content_;
};

}  // namespace casty::testkit
