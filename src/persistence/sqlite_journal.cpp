#include "casty/persistence/sqlite_journal.hpp"

#include <memory>

#include "persistence/sqlite/file_journal.hpp"
#include "persistence/sqlite/store.hpp"

namespace casty {

journal sqlite_journal(const std::string& path, const sqlite_options& options) {
  if (path.empty()) {
    throw error(errc::bad_argument, "the path of a journal is empty");
  }
  return sqlite::open_journal(path, options, nullptr);
}

journal sqlite::open_journal(const std::string& path, const sqlite_options& options,
                             const char* vfs, const stream_limits& limits) {
  return journal(std::make_shared<file_journal>(path, options, vfs, limits));
}

}  // namespace casty
