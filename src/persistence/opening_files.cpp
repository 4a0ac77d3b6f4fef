#include "persistence/opening_files.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <filesystem>
#include <map>
#include <mutex>
#include <system_error>

namespace casty::detail {

namespace {

struct opening_table {
  std::mutex mutex;
  std::size_t running = 0;
  std::map<std::string, std::uint64_t> failures;  // the number of the last one, by path
};

constinit std::atomic<std::uint64_t> failed_openings = 0;

// Never destroyed, because a node may run during the destruction of static objects.
opening_table& openings() {
  static auto* const table = new opening_table();
  return *table;
}

}  // namespace

std::uint64_t file_failure_mark() noexcept { return failed_openings; }

file_activity activity_of_files(std::uint64_t mark) {
  opening_table& table = openings();
  const std::lock_guard lock(table.mutex);
  if (table.running != 0) {
    return file_activity::opening;
  }
  const bool has_failed =
      std::ranges::any_of(table.failures, [mark](const auto& each) { return each.second > mark; });
  return has_failed ? file_activity::failed : file_activity::none;
}

void track_opening(const std::string& path, const std::function<void()>& open) {
  std::error_code ignored;
  const std::string name = (std::filesystem::current_path(ignored) / path).lexically_normal();
  opening_table& table = openings();
  std::unique_lock lock(table.mutex);
  ++table.running;
  lock.unlock();
  try {
    open();
  } catch (...) {
    lock.lock();
    --table.running;
    table.failures[name] = ++failed_openings;
    throw;
  }
  lock.lock();
  --table.running;
  table.failures.erase(name);
}

}  // namespace casty::detail
