/// @file
/// `file_lock`: keeps all other connections out of a SQLite file. Decision 71 has the reasons.
#pragma once

#include <string>

#include "os/descriptor.hpp"
#include "os/process.hpp"

namespace casty::sqlite {

/// An open file description lock on the bytes that SQLite locks. It conflicts with SQLite's own
/// locks, also in this process. Unlike them, it stays when the process closes another descriptor of
/// the file.
class file_lock {
 public:
  /// @param name  The file in error texts.
  /// @throws  `failure` with unavailable if another connection uses the file.
  file_lock(const char* path, const std::string& name, bool allows_readers = false);
  file_lock(const file_lock&) = delete;
  file_lock& operator=(const file_lock&) = delete;
  ~file_lock();

 private:
  os::descriptor file_;
  os::process_id owner_;
};

}  // namespace casty::sqlite
