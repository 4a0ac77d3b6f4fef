#include "cluster/membership/open_commands.hpp"

#include <algorithm>
#include <utility>

namespace casty::cluster {

namespace {

constexpr duration retry_interval = duration::milliseconds(100);

}  // namespace

void open_commands::set_proposer(member_id proposer, std::uint64_t first) {
  proposer_ = proposer;
  next_ = first;
  open_.clear();
}

std::uint64_t open_commands::add(std::vector<change> changes, std::optional<std::uint64_t> term) {
  const std::uint64_t request = next_++;
  auto bytes = std::make_shared<const std::vector<std::byte>>(
      encode(command{proposer_, request, std::move(changes)}));
  open_[request] = {.proposed = {request, std::move(bytes), term}};
  return request;
}

bool open_commands::fail(duration now, std::uint64_t request, bool may_appear) {
  const auto failed = open_.find(request);
  if (failed == open_.end()) {
    return false;
  }
  if (failed->second.proposed.term && !may_appear) {
    open_.erase(failed);
    return true;
  }
  failed->second.propose_at = now + retry_interval;
  return false;
}

void open_commands::start_term(std::uint64_t term) {
  std::erase_if(open_, [&](const auto& each) {
    return each.second.proposed.term && *each.second.proposed.term < term;
  });
}

// Members remember the results of the last numbers only.
bool open_commands::may_be_sent(std::uint64_t request) const noexcept {
  return request < open_.begin()->first + consensus::open_requests_max;
}

std::vector<proposal> open_commands::take_due(duration now) {
  std::vector<proposal> due;
  for (auto& [request, each] : open_) {
    if (each.propose_at <= now && may_be_sent(request)) {
      each.propose_at = duration::max();
      due.push_back(each.proposed);
    }
  }
  return due;
}

duration open_commands::next_deadline() const noexcept {
  duration next = duration::max();
  for (const auto& [request, each] : open_) {
    if (may_be_sent(request)) {
      next = std::min(next, each.propose_at);
    }
  }
  return next;
}

}  // namespace casty::cluster
