/// @file
/// `log_buffer`: writes a commit to the write-ahead log with one system call.
#pragma once

#include <memory>

#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

/// SQLite writes each page of a commit, and its header, with a call of its own. The buffer joins
/// consecutive writes, and passes them on before any other use of the log.
///
/// Only a commit is buffered. SQLite may continue a transaction after another write has failed, and
/// then relies on the writes before it. A failed commit ends its transaction.
///
/// Invariant: the buffer is empty outside of `commit`, because each commit ends with a sync.
///
/// @thread  The thread of the connection.
class log_buffer {
 public:
  log_buffer();
  ~log_buffer();

  /// Close `file` before the next call, and before the destruction. Has no effect on a disk where
  /// SQLite pads its commits, because the padding continues after the sync.
  ///
  /// @param file  Has `synchronous = FULL`, and has opened its log.
  void attach(database& file);
  /// @param committing  The statement `COMMIT`.
  void commit(statement& committing);

 private:
  struct methods;
  std::unique_ptr<methods> methods_;
};

}  // namespace casty::sqlite
