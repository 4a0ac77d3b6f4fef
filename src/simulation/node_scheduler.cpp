#include "simulation/node_scheduler.hpp"

#include <algorithm>

namespace casty::simulation {

namespace {

constexpr std::uint64_t habit_most = 1000;  // turns

}  // namespace

void node_scheduler::leave() noexcept {
  if (!has_left_) {
    has_left_ = true;
    occupied_until_.clear();
    time_.detach_from_world();
    world_.remove(number_);
  }
}

void node_scheduler::occupy(unsigned worker, duration span) {
  duration& until = occupied_until_[worker];
  until = std::max(until, time_.now()) + span;
}

bool node_scheduler::step(unsigned worker) noexcept {
  if (const auto found = occupied_until_.find(worker); found != occupied_until_.end()) {
    if (time_.now() < found->second) {
      return false;
    }
    occupied_until_.erase(found);
  }
  return workers_->step(worker);
}

duration node_scheduler::next_due(unsigned worker) const noexcept {
  const auto found = occupied_until_.find(worker);
  return found == occupied_until_.end() ? workers_->next_due(worker) : found->second;
}

bool node_scheduler::stop(duration until) noexcept {
  world_.wake(number_);
  while (!all_ended()) {
    if (!has_left_) {
      if (!world_.step(time_.in_world(until))) {
        return all_ended();
      }
    } else if (!stepped_scheduler::step()) {
      const duration due = stepped_scheduler::next_due();
      if (due > until) {
        return false;
      }
      time_.set(due);
    }
  }
  return true;
}

bool node_scheduler::wait(const std::uint32_t& word, std::uint32_t value, duration until) noexcept {
  const auto unchanged = [&] { return __atomic_load_n(&word, __ATOMIC_ACQUIRE) == value; };
  const bool is_endless = until == duration::max();
  const duration end = is_endless ? world_.now() + wait_max : time_.in_world(until);
  world_.wake(number_);
  while (unchanged()) {
    if (has_left_) {
      return false;
    }
    if (!world_.step(end)) {
      if (is_endless && unchanged()) {
        world_.fail("a wait without a deadline has taken an hour");
      }
      return !unchanged();
    }
  }
  return true;
}

scheduler::turn node_scheduler::choose(unsigned runnable) noexcept {
  if (is_adversarial_ && left_-- == 0) {
    const std::uint64_t drawn = source.next();
    pick_policy_ = static_cast<pick_policy>(drawn % 3);
    left_ = (drawn >> 8) % habit_most;
  }
  switch (pick_policy_) {
    case pick_policy::newest:
      return {runnable - 1, 1};
    case pick_policy::oldest:
      return {};
    case pick_policy::any:
      break;
  }
  return stepped_scheduler::choose(runnable);
}

}  // namespace casty::simulation
