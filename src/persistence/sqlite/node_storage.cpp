#include "persistence/sqlite/node_storage.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "core/error_detail.hpp"
#include "persistence/opening_files.hpp"
#include "persistence/sqlite/store.hpp"

namespace casty::sqlite {

namespace {

// The caller cannot terminate its node meanwhile. Afterwards, a supervisor restarts the program.
constexpr std::chrono::seconds first_opening_timeout{60};

template <class Attempt>
auto when_disk_works(const logger& log, const Attempt& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + first_opening_timeout;
  for (bool is_logged = false;; std::this_thread::sleep_for(usual_reopen_delay)) {
    try {
      return attempt();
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

bool has_content(const std::string& path, const logger& log) {
  return when_disk_works(log, [&path] {
    std::error_code failed;
    const std::uintmax_t bytes = std::filesystem::file_size(path, failed);
    if (failed && is_mistake_in_path(failed.value())) {
      throw error(errc::unavailable, path + ": " + failed.message());
    }
    if (failed && !os::proves_absence(failed.value())) {
      throw disk_failure(errc::unavailable, path + ": " + failed.message(), false);
    }
    return !failed && bytes != 0;
  });
}

journal open_storage(const std::string& path, const logger& log) {
  std::optional<journal> opened;
  const auto open = [&path] {
    return open_journal(path, {}, nullptr, {.reopen_delay = usual_reopen_delay});
  };
  detail::track_opening(path, [&] { opened = when_disk_works(log, open); });
  return opened.value();  // NOLINT(bugprone-unchecked-optional-access): the function has run
}

}  // namespace casty::sqlite
