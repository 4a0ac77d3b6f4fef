/// @file
/// `log_buffer`: writes a commit to the write-ahead log with one system call.
#pragma once

#include <memory>

#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

/// SQLite writes each page of a commit, and its header, with a call of its own. The buffer joins
/// consecutive writes, and passes them on before any other use of the log.
///
/// Invariant: the buffer is empty after a commit, because each commit ends with a sync.
///
/// @thread  The thread of the connection.
class log_buffer {
 public:
  log_buffer();
  log_buffer(const log_buffer&) = delete;
  log_buffer& operator=(const log_buffer&) = delete;
  ~log_buffer();

  /// Close `file` before the next call, and before the destruction.
  ///
  /// @param file  Has `synchronous = FULL`, and has opened its log.
  void attach(database& file);

 private:
  struct methods;
  std::unique_ptr<methods> methods_;
};

}  // namespace casty::sqlite
