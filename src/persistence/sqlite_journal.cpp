#include "casty/persistence/sqlite_journal.hpp"

#include <memory>
#include <optional>

#include "persistence/opening_files.hpp"
#include "persistence/sqlite/file_journal.hpp"
#include "persistence/sqlite/store.hpp"

namespace casty {

journal sqlite_journal(const std::string& path, const sqlite_options& options) {
  std::optional<journal> opened;
  detail::track_opening(path, [&] {
    if (path.empty()) {
      throw error(errc::bad_argument, "the path of a journal is empty");
    }
    opened =
        sqlite::open_journal(path, options, nullptr, {.reopen_delay = sqlite::usual_reopen_delay});
  });
  return opened.value();
}

journal sqlite::open_journal(const std::string& path, const sqlite_options& options,
                             const char* vfs, const stream_limits& limits) {
  return journal(std::make_shared<file_journal>(path, options, vfs, limits));
}

}  // namespace casty
