/// @file
/// `file_backup`: copies a journal file in steps, while the journal is in use.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "persistence/sqlite/database.hpp"
#include "persistence/sqlite/page_scrubber.hpp"
#include "persistence/sqlite/step_deadline.hpp"
#include "persistence/sqlite/unfinished_file.hpp"

struct sqlite3_backup;

namespace casty::sqlite {

class file_check;
class stream_tables;

/// The copy has a temporary name until it is complete and durable. SQLite adds the commits of the
/// source to it, so it has the content of the source at the last step.
///
/// All functions throw `casty::error`. Destruction removes a copy that was not published.
///
/// @thread  The thread of the source.
class file_backup {
 public:
  /// @throws  With bad_argument if `path` exists.
  file_backup(database& source, const std::string& path);
  ~file_backup();

  /// Copies about so many bytes. Call it between transactions. True if the copy is complete.
  [[nodiscard]] bool step(std::size_t bytes, step_deadline deadline = {});
  [[nodiscard]] bool is_complete() const noexcept { return backup_ == nullptr; }
  /// The complete copy, for changes before `check_step`.
  [[nodiscard]] database& open_copy();
  /// Checks a part of the complete copy, like `file_check::advance`. True at the end.
  [[nodiscard]] bool check_step();
  /// Gives the copy its name.
  void publish();

 private:
  struct finisher {
    void operator()(sqlite3_backup* backup) const noexcept;
  };

  unfinished_file temporary_;
  page_scrubber scrubber_;
  std::unique_ptr<database> copy_;
  std::unique_ptr<sqlite3_backup, finisher> backup_;
  std::unique_ptr<stream_tables> tables_;  // of the copy
  std::unique_ptr<file_check> check_;
};

}  // namespace casty::sqlite
