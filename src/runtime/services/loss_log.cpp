#include "runtime/services/loss_log.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "core/containers.hpp"

namespace casty::detail {

std::shared_ptr<loss> loss_log::add(std::int64_t now, std::string actor, std::string message,
                                    std::string reason) {
  constexpr std::int64_t minute = 60'000'000'000;
  reason.resize(std::min(reason.size(), reason_bytes_max));
  const std::lock_guard lock(mutex_);
  for (const std::shared_ptr<loss>& each : entries_) {
    if (each->actor == actor && each->message == message && each->reason == reason &&
        now - each->last_at < minute) {
      each->repeat(now);
      return each;
    }
  }
  if (entries_.size() == entries_max) {
    entries_.erase(std::ranges::min_element(entries_, {},
                                            [](const auto& each) { return each->last_at.load(); }));
  }
  auto added = std::make_shared<loss>();
  added->actor = std::move(actor);
  added->message = std::move(message);
  added->reason = std::move(reason);
  added->first_at = now;
  added->repeat(now);
  return entries_.emplace_back(std::move(added));
}

// Workers change the times meanwhile, so each one is read once.
std::vector<std::shared_ptr<const loss>> loss_log::entries() const {
  std::multimap<std::int64_t, std::shared_ptr<const loss>, std::greater<>> by_time;
  const std::lock_guard lock(mutex_);
  for (const std::shared_ptr<loss>& each : entries_) {
    by_time.emplace(each->last_at.load(), each);
  }
  return transformed(by_time, [](const auto& each) { return each.second; });
}

}  // namespace casty::detail
