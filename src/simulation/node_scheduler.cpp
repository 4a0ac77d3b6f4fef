#include "simulation/node_scheduler.hpp"

#include <algorithm>

namespace casty::simulation {

namespace {

constexpr std::uint64_t habit_most = 1000;  // turns

}  // namespace

void node_scheduler::leave() noexcept {
  if (!has_left_) {
    has_left_ = true;
    while (!occupied_until_.empty()) {
      end_occupation(occupied_until_.begin()->first);
    }
    time_.detach_from_world();
    world_.remove(number_);
  }
}

void node_scheduler::start(worker_loop& loops) {
  workers_ = &static_cast<casty::detail::worker_pool&>(loops);
  workers_->has_stepped_routing = true;
  stepped_scheduler::start(*this);
}

// Shards see for how long the worker has been blocked, as on a real node.
void node_scheduler::occupy(unsigned worker, duration span) {
  const auto [entry, is_new] = occupied_until_.try_emplace(worker);
  entry->second = std::max(entry->second, time_.now()) + span;
  if (is_new && worker < ordinary_workers_) {
    casty::detail::store(workers_->workers[worker]->stats.busy_since, time_.now().count());
  }
}

void node_scheduler::end_occupation(unsigned worker) noexcept {
  occupied_until_.erase(worker);
  if (worker < ordinary_workers_) {
    casty::detail::store(workers_->workers[worker]->stats.busy_since,
                         casty::detail::worker_stats::resting);
  }
}

bool node_scheduler::step(unsigned worker) noexcept {
  if (!exists(worker)) {
    return false;
  }
  if (const auto found = occupied_until_.find(worker); found != occupied_until_.end()) {
    if (time_.now() < found->second) {
      return false;
    }
    end_occupation(worker);
  }
  if (worker >= ordinary_workers_ && !occupied_until_.empty()) {
    workers_->wake_waiting_routing();
  }
  return workers_->step(worker);
}

duration node_scheduler::next_due(unsigned worker) const noexcept {
  if (!exists(worker)) {
    return duration::max();
  }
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
