#include "cluster/clients/leader_search.hpp"

#include <algorithm>
#include <cstddef>

namespace casty::cluster {

namespace {

constexpr std::size_t polls_a_round_max = 3;
// Longer than a handshake may take.
constexpr duration contact_lifetime = duration::seconds(6);

}  // namespace

// The search widens slowly, so that a leader that is only late causes no flood of connections.
std::set<std::string> leader_search::begin_round(duration now) {
  silent_rounds_ = round_.empty() ? 0 : silent_rounds_ + 1;
  round_.clear();
  if (const std::size_t wanted = leader_.empty() ? polls_a_round_max : silent_rounds_ / 2) {
    std::vector<std::string> candidates;
    std::ranges::set_union(members_, seeds_, std::back_inserter(candidates));
    std::erase(candidates, leader_);
    while (round_.size() < std::min({wanted, polls_a_round_max, candidates.size()})) {
      round_.insert(candidates[turn_++ % candidates.size()]);
    }
  }
  if (!leader_.empty()) {
    round_.insert(leader_);
  }
  for (const std::string& each : round_) {
    contacts_[each].polled_at = now;
  }
  return round_;
}

bool leader_search::follow(duration now, const std::string& from, const std::string& to) {
  if (round_.empty() || !contacts_.contains(from)) {
    return false;
  }
  if (to.empty() || to == from) {
    contacts_[from] = {.polled_at = now, .lacks_leader = true};
    return false;
  }
  contacts_[from] = {.polled_at = now, .has_named_other = true};
  contacts_[to].polled_at = now;
  return round_.insert(to).second;
}

void leader_search::leader_replied(const std::string& address) {
  leader_ = address;
  round_.clear();
  for (auto& [other, each] : contacts_) {
    each = {.polled_at = each.polled_at};
  }
}

void leader_search::note_problem(const std::string& address, std::string_view reason,
                                 errc refusal) {
  const auto found = contacts_.find(address);
  // The end of a refused connection repeats the reason.
  if (found != contacts_.end() && (reason.empty() || !found->second.problem.ends_with(reason))) {
    found->second = {found->second.polled_at, std::string(reason), refusal};
  }
}

std::vector<std::string> leader_search::take_unused(duration now) {
  std::vector<std::string> unused;
  std::erase_if(contacts_, [&](const auto& each) {
    const bool is_unused = now - each.second.polled_at > contact_lifetime;
    if (is_unused) {
      unused.push_back(each.first);
    }
    return is_unused;
  });
  return unused;
}

std::optional<error> leader_search::refusal() const {
  if (!std::ranges::all_of(seeds_,
                           [this](const std::string& each) { return contacts_.contains(each); })) {
    return std::nullopt;
  }
  std::optional<error> found;
  for (const auto& [address, each] : contacts_) {
    if (each.problem.empty() && !each.has_named_other) {
      return std::nullopt;
    }
    if (each.refusal != errc{}) {
      found.emplace(each.refusal, "this client cannot use " + address + ": " + each.problem);
    }
  }
  return found;
}

std::string leader_search::problems() const {
  std::string text = "this client has not reached the leader of its cluster";
  for (const auto& [address, each] : contacts_) {
    if (!each.has_named_other) {
      const char* const other = each.lacks_leader ? "its cluster has no leader" : "no reply";
      text += "; " + address + ": " + (each.problem.empty() ? other : each.problem);
    }
  }
  return text;
}

}  // namespace casty::cluster
