#include "net/transport/stranger_throttle.hpp"

#include <algorithm>
#include <utility>

namespace casty::net {

namespace {

// A shorter pause is not worth a timer.
constexpr duration pause_min = duration::milliseconds(1);
// A task also takes long if the process is suspended meanwhile.
constexpr duration charge_max = duration::milliseconds(100);

}  // namespace

void stranger_throttle::run(const std::string& host, std::function<bool()> task) {
  const auto [waiting, is_new] = waiting_.try_emplace(host);
  waiting->second.push_back(std::move(task));
  if (is_new) {
    turns_.push_back(waiting);
  }
  run_waiting();
}

void stranger_throttle::run_waiting() {
  while (pause_ == nullptr && !turns_.empty()) {
    const tasks_by_host::iterator next = turns_.front();
    turns_.pop_front();
    auto& tasks = next->second;
    const duration begin = transport_.now();
    for (bool has_worked = false; !has_worked && !tasks.empty(); tasks.pop_front()) {
      has_worked = tasks.front()();
    }
    if (tasks.empty()) {
      waiting_.erase(next);
    } else {
      turns_.push_back(next);
    }
    charge_since(begin);
  }
}

void stranger_throttle::charge_since(duration begin) {
  const duration end = transport_.now();
  const duration spent = end - begin;
  paid_at_ = std::max(paid_at_, begin) + spent + std::min(spent, charge_max);
  if (paid_at_ - end >= pause_min) {
    pause_ = transport_.after(paid_at_ - end, [this] {
      pause_.reset();
      run_waiting();
    });
  }
}

}  // namespace casty::net
