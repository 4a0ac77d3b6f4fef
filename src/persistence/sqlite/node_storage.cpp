#include "persistence/sqlite/node_storage.hpp"

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "core/error_detail.hpp"
#include "persistence/opening_files.hpp"
#include "persistence/sqlite/store.hpp"

namespace casty::sqlite {

namespace {

constexpr std::chrono::seconds storage_reopen_delay{1};
// The caller cannot terminate its node meanwhile. Afterwards, a supervisor restarts the program.
constexpr std::chrono::seconds first_opening_timeout{60};

journal open_when_disk_works(const std::string& path, const logger& log) {
  const auto deadline = std::chrono::steady_clock::now() + first_opening_timeout;
  for (bool is_logged = false;; std::this_thread::sleep_for(storage_reopen_delay)) {
    try {
      return open_journal(path, {}, nullptr, {.reopen_delay = storage_reopen_delay});
    } catch (const disk_failure& failed) {
      if (std::chrono::steady_clock::now() >= deadline) {
        throw;
      }
      if (!std::exchange(is_logged, true)) {
        log.error("the disk of the storage fails; the node tries again for a minute",
                  {{"reason", detail::detail_of(failed)}});
      }
    }
  }
}

}  // namespace

journal open_storage(const std::string& path, const logger& log) {
  std::optional<journal> opened;
  detail::track_opening(path, [&] { opened = open_when_disk_works(path, log); });
  return opened.value();  // NOLINT(bugprone-unchecked-optional-access): the function has run
}

}  // namespace casty::sqlite
