#include "runtime/services/send_cycles.hpp"

#include <unordered_set>
#include <utility>

#include "runtime/messaging/permit_counters.hpp"

namespace casty::detail {

void send_cycles::begin(const cell* waiter, wait begun) {
  const std::lock_guard lock(mutex_);
  waits_.insert_or_assign(waiter, std::move(begun));
}

void send_cycles::end(const cell* waiter, const ask_state* send) noexcept {
  const std::lock_guard lock(mutex_);
  if (const auto found = waits_.find(waiter); found != waits_.end() && found->second.send == send) {
    waits_.erase(found);
  }
}

void send_cycles::set_full(const cell* actor, bool is_urgent, bool is_full) {
  const std::lock_guard lock(mutex_);
  if (is_full) {
    full_.emplace(actor, is_urgent);
  } else {
    full_.erase({actor, is_urgent});
  }
}

// An actor that only waits for a cycle of others is not stuck, because one of their sends fails.
std::optional<send_cycles::wait> send_cycles::find_send_to_fail(const cell* waiter) {
  const std::lock_guard lock(mutex_);
  std::vector<const cell*> reached{waiter};
  std::unordered_set<const cell*> known;
  const wait* nearest_send = nullptr;
  bool is_cycle = false;
  for (std::size_t next = 0; next < reached.size(); ++next) {
    const auto found = waits_.find(reached[next]);
    if (found == waits_.end()) {
      return std::nullopt;
    }
    if (nearest_send == nullptr && found->second.send != nullptr) {
      nearest_send = &found->second;
    }
    for (const actor_handle& each : found->second.receivers) {
      const bool is_urgent = found->second.is_urgent;
      if (!waits_.contains(each.actor) ||
          !(is_full(each, is_urgent) || full_.contains({each.actor, is_urgent}))) {
        return std::nullopt;
      }
      is_cycle = is_cycle || each.actor == waiter;
      if (each.actor != waiter && known.insert(each.actor).second) {
        reached.push_back(each.actor);
      }
    }
  }
  return is_cycle && nearest_send != nullptr ? std::optional(*nearest_send) : std::nullopt;
}

}  // namespace casty::detail
