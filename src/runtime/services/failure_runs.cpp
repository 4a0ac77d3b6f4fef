#include "runtime/services/failure_runs.hpp"

#include <algorithm>
#include <iterator>
#include <new>

#include "runtime/services/printable_text.hpp"

namespace casty::detail {

void failure_runs::add(std::int64_t now, std::string_view subject, std::string_view reason) noexcept
    try {
  const std::lock_guard lock(mutex_);
  std::erase_if(runs_, [now](const auto& each) { return now - each.last_at >= pause_ns_max; });
  auto run = std::ranges::find(runs_, subject, &failure_run::subject);
  if (run == runs_.end()) {
    if (runs_.size() == subjects_max) {
      runs_.erase(std::ranges::min_element(runs_, {}, &failure_run::last_at));
    }
    run = runs_.insert(runs_.end(), {std::string(subject), "", now, now, 0});
  }
  run->last_at = std::max(run->last_at, now);
  ++run->count;
  run->reason = shown_reason(reason);
} catch (const std::bad_alloc&) {
  return;  // the caller has its own failure to report
}

std::vector<failure_run> failure_runs::read(std::int64_t now) const {
  const std::lock_guard lock(mutex_);
  std::vector<failure_run> found;
  std::ranges::copy_if(runs_, std::back_inserter(found),
                       [now](const auto& each) { return now - each.last_at < pause_ns_max; });
  return found;
}

}  // namespace casty::detail
