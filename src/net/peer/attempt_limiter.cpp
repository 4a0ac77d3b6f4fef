#include "net/peer/attempt_limiter.hpp"

#include <algorithm>
#include <iterator>

#include "net/peer/channel.hpp"

namespace casty::net {

bool attempt_limiter::begin(channel& caller) {
  if (std::ranges::find(attempts_, &caller) != attempts_.end()) {
    return true;
  }
  if (attempts_.size() < attempts_max_) {
    attempts_.push_back(&caller);
    return true;
  }
  if (numbers_.try_emplace(&caller, last_number_ + 1).second) {
    waiting_.emplace(++last_number_, &caller);
  }
  return false;
}

bool attempt_limiter::stop_waiting(const channel& caller) {
  const auto waited = numbers_.extract(&caller);
  return !waited.empty() && waiting_.erase(waited.mapped()) != 0;
}

void attempt_limiter::end(channel& caller) {
  stop_waiting(caller);
  if (std::erase(attempts_, &caller) != 0 && !waiting_.empty()) {
    const auto newest = waiting_.extract(std::prev(waiting_.end()));
    numbers_.erase(newest.mapped());
    attempts_.push_back(newest.mapped());
    // Without a pause, addresses that refuse at once would keep the thread busy.
    constexpr duration pause = duration::milliseconds(50);
    attempts_.back()->call_after(pause);
  }
}

}  // namespace casty::net
