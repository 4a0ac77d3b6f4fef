/// @file
/// A journal in a SQLite file.
#pragma once

#include <cstdint>
#include <string>

#include "casty/persistence/journal.hpp"

namespace casty {

struct sqlite_options {
  /// Waits for the disk at each commit (`synchronous=FULL`). Without it, a crash of the machine may
  /// lose the last commits, including events whose commands were already answered. A crash of the
  /// process does not.
  bool waits_for_disk = true;
  /// Maximum number of operations in one transaction.
  std::uint32_t group_max = 1024;
};

/// Opens or creates the journal at `path`. One thread writes the file, in write-ahead mode. Events
/// that entities persist during a commit are combined in the next commit. The file is locked for
/// this process while a copy of the `journal` exists.
///
/// After the file or its log (`path`-wal) was deleted, moved or replaced, all operations fail with
/// unavailable, and the error names the path. So the journal never acknowledges events that would
/// be lost. After that, or after an error of the disk, it tries to open the file again each second.
///
/// The file also keeps this node's copies of replicated entities, in separate tables. The functions
/// of the journal itself, such as `read` and `entities`, do not see these entities. So a projection
/// of the file does not receive their events. A damaged file with only such copies is kept as
/// `path`.damaged-N, and a new one takes its place.
///
/// @throws  `casty::error` with unavailable if another process has opened the file, or if it cannot
///          be read or written. With corrupt if the file is damaged, or is not a journal of casty.
///          A file above 4 MiB is checked in the background, so a later operation may report its
///          damage. Each error names the path. `std::system_error` if a thread cannot be created.
[[nodiscard]] journal sqlite_journal(const std::string& path, const sqlite_options& options = {});

/// Copies an open SQLite journal to a new file at `path`, while actors go on writing. The copy has
/// every operation that was acknowledged before the call, and `sqlite_journal` opens it. It gets
/// its name only when it is complete and durable.
///
/// The function blocks until then, so an actor needs a dedicated thread to call it.
///
/// @throws  `casty::error` with bad_argument if `path` exists, or if `source` is not a SQLite
///          journal. With full or unavailable if the copy cannot be written. With corrupt if the
///          copy shows damage of the journal.
void back_up_sqlite_journal(const journal& source, const std::string& path);

}  // namespace casty
