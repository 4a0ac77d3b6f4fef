#include "sharding/walk/walk_signals.hpp"

#include <cstddef>
#include <utility>

#include "runtime/state/trace_context.hpp"

namespace casty::sharding {

namespace {

constexpr std::size_t walk_requests_max = 1000;

}  // namespace

void walk_signals::connect(const actor_ref<walk_step>& walk) {
  {
    const std::lock_guard lock(mutex_);
    walk_ = walk;
    exists_ = true;
  }
  wake();
}

void walk_signals::stop() {
  std::unique_lock lock(mutex_);
  const std::optional<actor_ref<walk_step>> walk = std::exchange(walk_, std::nullopt);
  lock.unlock();
  if (walk) {
    detail::request_stop(detail::ref_access::get(*walk));
  }
}

void walk_signals::wake(std::uint32_t shard) {
  {
    const std::lock_guard lock(mutex_);
    changed_.insert(shard);
  }
  wake();
}

void walk_signals::wake() {
  std::unique_lock lock(mutex_);
  if (!walk_ || std::exchange(is_woken_, true)) {
    return;
  }
  const actor_ref<walk_step> walk = *walk_;
  lock.unlock();
  const detail::trace_switch untraced;
  walk.tell(walk_step{});
}

void walk_signals::request(const std::string& id) {
  {
    const std::lock_guard lock(mutex_);
    if (requests_.size() >= walk_requests_max) {
      return;
    }
    requests_.insert(id);
  }
  wake();
}

std::set<std::uint32_t> walk_signals::begin_step() {
  const std::lock_guard lock(mutex_);
  is_woken_ = false;
  return std::exchange(changed_, {});
}

bool walk_signals::has_requests() {
  const std::lock_guard lock(mutex_);
  return !requests_.empty();
}

std::optional<std::string> walk_signals::take_request() {
  const std::lock_guard lock(mutex_);
  if (requests_.empty()) {
    return std::nullopt;
  }
  const auto next = requests_.upper_bound(last_request_);
  last_request_ =
      std::move(requests_.extract(next == requests_.end() ? requests_.begin() : next).value());
  return last_request_;
}

}  // namespace casty::sharding
