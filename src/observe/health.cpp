#include "observe/health.hpp"

#include <mutex>

namespace casty::observe {

std::optional<finding> death_of(const detail::worker_pool& system, std::int64_t now) {
  constexpr std::int64_t stuck_ns = 30'000'000'000;
  for (const auto& each : system.workers) {
    if (each->stats.round_age(now) >= stuck_ns) {
      return finding{"stuck_worker", "Worker " + std::to_string(each->number) +
                                         " has been in one handler for more than 30 s."};
    }
  }
  for (const detail::worker* const each : system.all_workers()) {
    if (each->use == detail::worker_use::routing && each->stats.round_age(now) >= stuck_ns) {
      return finding{"stuck_worker", "A routing thread has been blocked for more than 30 s."};
    }
  }
  return std::nullopt;
}

void readiness::set_ready(const void* observer, bool is_ready) {
  const std::lock_guard lock(mutex_);
  by_observer_[observer].is_ready = is_ready;
}

void readiness::add_condition(const void* observer, std::string name, std::function<bool()> holds) {
  const std::lock_guard lock(mutex_);
  by_observer_[observer].conditions.emplace_back(std::move(name), std::move(holds));
}

void readiness::forget(const void* observer) {
  const std::lock_guard lock(mutex_);
  by_observer_.erase(observer);
}

std::optional<finding> readiness::obstacle(const detail::system_services& system,
                                           const node_report* node) const {
  if (system.is_terminating) {
    return finding{"terminating", "The system terminates."};
  }
  if (node != nullptr && node->unready) {
    return node->unready;
  }
  const std::shared_lock lock(mutex_);
  bool is_stated = system.measures.is_ready_without_observer;
  for (const auto& [observer, stated] : by_observer_) {
    if (stated.is_ready == std::optional(false)) {
      return finding{"not_ready", "The program has called set_ready(false)."};
    }
    is_stated = is_stated || stated.is_ready.has_value();
  }
  if (!is_stated) {
    return finding{"starting", "The program has not called set_ready() on an observer."};
  }
  for (const auto& [observer, stated] : by_observer_) {
    for (const auto& [name, holds] : stated.conditions) {
      try {
        if (!holds()) {
          return finding{name, "The condition '" + name + "' does not hold."};
        }
      } catch (...) {
        return finding{name, "The condition '" + name + "' has thrown: " +
                                 detail::text_of_exception(std::current_exception())};
      }
    }
  }
  return std::nullopt;
}

}  // namespace casty::observe
