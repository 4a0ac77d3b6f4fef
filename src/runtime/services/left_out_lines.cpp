#include "runtime/services/left_out_lines.hpp"

namespace casty::detail {

bool left_out_lines::add(const counted_line& line, std::int64_t due,
                         const std::function<std::string()>& path) {
  const std::tuple key(line.text, line.first.value, line.second.value);
  const std::lock_guard lock(mutex_);
  const bool is_first = counts_.empty();
  auto found = counts_.find(key);
  if (found == counts_.end()) {
    const counted_line kept{line.level, line.text, {line.first.key}, {line.second.key}};
    found = counts_.emplace(count_table::key_type(key), count{kept, path(), due}).first;
  }
  ++found->second.lines;
  return is_first;
}

// The hook of a user may cause further lines, so it runs without the mutex.
bool left_out_lines::write_due(const log_sink& log, std::int64_t now) noexcept {
  count_table due;
  std::unique_lock lock(mutex_);
  for (auto each = counts_.begin(); each != counts_.end();) {
    if (const auto current = each++; current->second.due <= now) {
      due.insert(counts_.extract(current));
    }
  }
  const bool has_more = !counts_.empty();
  lock.unlock();
  for (const auto& [key, each] : due) {
    const log_field first{each.line.first.key, std::get<1>(key)};
    const log_field second{each.line.second.key, std::get<2>(key)};
    const log_field lines{"count", each.lines};
    if (second.key.empty()) {
      log.write(each.line.level, each.line.text, {first, lines}, each.path);
    } else {
      log.write(each.line.level, each.line.text, {first, second, lines}, each.path);
    }
  }
  return has_more;
}

}  // namespace casty::detail
