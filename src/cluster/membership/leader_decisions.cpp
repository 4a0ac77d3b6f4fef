#include "cluster/membership/leader_decisions.hpp"

#include <algorithm>
#include <utility>

#include "cluster/membership/member_watch.hpp"
#include "core/check.hpp"
#include "core/containers.hpp"

namespace casty::cluster {

namespace {

// After this time without a renewal, a member counts as unreachable, even if its neighbours still
// reach it: without a lease it cannot act. A more patient failure detector lengthens it.
duration without_renewal_max(const cluster_timing& timing) noexcept {
  return duration::seconds(10) + std::max(timing.renewal_timeout - cluster_timing().renewal_timeout,
                                          std::chrono::milliseconds());
}
constexpr duration removal_delay_max = duration::seconds(3);

}  // namespace

bool leader_decisions::renew(duration now, member_id from, const lease_renewal& renewal) {
  report& latest = reports_[from];
  latest.heard_at = now;
  latest.applied = std::max(latest.applied, renewal.applied);
  latest.silent = {renewal.silent.begin(), renewal.silent.end()};
  latest.has_stopped = latest.has_stopped || renewal.has_stopped;
  if (removing_.contains(from)) {
    return false;
  }
  latest.renewed_at = now;
  return true;
}

// A former leader may have confirmed a renewal until the election, but not later: its own lease had
// ended by then.
duration leader_decisions::last_renewal(member_id id) const noexcept {
  const report* const latest = find_value(reports_, id);
  const duration renewed_at = latest == nullptr ? duration() : latest->renewed_at;
  return std::max(renewed_at, elected_at_);
}

bool leader_decisions::has_lease_ended(duration now, member_id id) const noexcept {
  return has_stopped(id) || now >= last_renewal(id) + lengthened(timing_.member_lease);
}

bool leader_decisions::has_stopped(member_id id) const noexcept {
  const report* const latest = find_value(reports_, id);
  return latest != nullptr && latest->has_stopped;
}

std::uint64_t leader_decisions::applied_by_all(const cluster_state& state) const noexcept {
  std::uint64_t applied = state.get().index;
  for (const auto& [id, each] : state.members()) {
    const report* const latest = find_value(reports_, id);
    applied = std::min(applied, latest == nullptr ? 0 : latest->applied);
  }
  return applied;
}

// All watchers that the leader can reach must have reported the member, since single links break.
// The opinion is undecided while a watcher has not reported to this leader yet.
leader_decisions::opinion leader_decisions::judge(duration now, member_id id,
                                                  const std::vector<member_id>& members) const {
  const duration silence = now - std::max(last_renewal(id), members_since_.at(id));
  if (silence > without_renewal_max(timing_)) {
    return opinion::unreachable;
  }
  std::size_t asked = 0;
  std::size_t silent = 0;
  for (const member_id watcher : watchers_of(id, members)) {
    const report* const latest = find_value(reports_, watcher);
    if (now - (latest == nullptr ? elected_at_ : latest->heard_at) >=
        renewal_interval(timing_) + renewal_interval(timing_)) {
      continue;
    }
    if (latest == nullptr) {
      return opinion::undecided;
    }
    ++asked;
    silent += latest->silent.contains(id) ? 1U : 0U;
  }
  const bool is_unreachable = asked == 0 ? silence > timing_.renewal_timeout : silent == asked;
  return is_unreachable ? opinion::unreachable : opinion::reachable;
}

std::vector<set_reachable> leader_decisions::decide_reachable(duration now,
                                                              const cluster_state& state) const {
  const std::vector<member_id> members = state.member_ids();
  std::vector<set_reachable> changes;
  for (const auto& [id, each] : state.members()) {
    const opinion judged = id == self_ ? opinion::reachable : judge(now, id, members);
    if (judged != opinion::undecided && each.is_reachable != (judged == opinion::reachable)) {
      changes.push_back({id, !each.is_reachable});
    }
  }
  return changes;
}

// A member that has just been admitted has had no time to renew its lease. For the earlier members,
// `last_renewal` counts from the election.
void leader_decisions::note_members(duration now, const cluster_state& state) {
  const duration since = members_since_.empty() ? duration() : now;
  std::erase_if(members_since_,
                [&](const auto& each) { return state.find(each.first) == nullptr; });
  for (const auto& [id, each] : state.members()) {
    members_since_.try_emplace(id, since);
  }
}

void leader_decisions::note_unreachable(duration now, std::set<member_id> unreachable) {
  if (unreachable != unreachable_) {
    changed_at_ = now;
    first_at_ = unreachable_.empty() ? now : first_at_;
    unreachable_ = std::move(unreachable);
  }
}

std::vector<change> leader_decisions::decide(duration now, const cluster_state& state,
                                             const std::vector<std::uint64_t>& voters) {
  if (is_open_) {
    return {};
  }
  std::erase_if(reports_, [&](const auto& each) {
    return state.find(each.first) == nullptr && has_lease_ended(now, each.first);
  });
  note_members(now, state);
  const std::vector<set_reachable> changed = decide_reachable(now, state);
  std::vector<member_id> removed;
  std::set<member_id> unreachable;
  for (const auto& [id, each] : state.members()) {
    const bool has_vote = std::ranges::find(voters, each.node.log_id) != voters.end();
    if (id == self_ || std::ranges::find(changed, id, &set_reachable::member) != changed.end()) {
      continue;
    }
    if (has_stopped(id) && !has_vote) {
      removed.push_back(id);
    } else if (!each.is_reachable) {
      unreachable.insert(id);
    }
  }
  note_unreachable(now, std::move(unreachable));
  if (now - changed_at_ >= timing_.removal_delay || now - first_at_ >= removal_delay_max) {
    std::ranges::copy_if(unreachable_, std::back_inserter(removed),
                         [&](member_id id) { return has_lease_ended(now, id); });
  }

  CASTY_CHECK(std::ranges::all_of(removed, [&](member_id id) { return has_lease_ended(now, id); }),
              "a member is removed only after its member lease");
  std::vector<change> changes(changed.begin(), changed.end());
  if (!removed.empty()) {
    changes.emplace_back(remove_members{removed});
  }
  removing_ = {removed.begin(), removed.end()};
  is_open_ = !changes.empty();
  return changes;
}

void leader_decisions::settle() noexcept {
  is_open_ = false;
  removing_.clear();
}

}  // namespace casty::cluster
