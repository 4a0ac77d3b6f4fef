#include "consensus/voter_changes.hpp"

#include <algorithm>
#include <cstddef>

namespace casty::consensus {

namespace {

bool contains(const log_ids& ids, log_id id) noexcept {
  return std::ranges::find(ids, id) != ids.end();
}

// A leader cannot remove itself: only it might have the newest entries.
voter_change without(const log_ids& voters, log_id removed, log_id leader) {
  voter_change change;
  if (removed != leader) {
    change.voters = voters;
    std::erase(change.voters, removed);
  }
  return change;
}

}  // namespace

std::optional<voter_change> next_voter_change(const log_ids& voters,
                                              const std::vector<log_member>& members,
                                              const std::set<log_id>& ready, log_id leader) {
  log_ids staying;
  for (const log_member& each : members) {
    // Two members have one log if a `data_dir` has moved to another address, or was copied.
    if (!each.is_leaving && !contains(staying, each.id)) {
      staying.push_back(each.id);
    }
  }
  const auto is_member = [&](log_id id) {
    return std::ranges::find(members, id, &log_member::id) != members.end();
  };
  for (const log_id voter : voters) {
    if (!is_member(voter) && (voter != leader || voters.size() > 1)) {
      return without(voters, voter, leader);
    }
  }
  if (staying.empty()) {  // the leader leaves as the last one
    const auto other = std::ranges::find_if(voters, [&](log_id voter) { return voter != leader; });
    return other == voters.end() ? std::nullopt : std::optional(without(voters, *other, leader));
  }
  const std::size_t wanted = wanted_voters(staying.size());
  const auto counted = static_cast<std::size_t>(
      std::ranges::count_if(staying, [&](log_id id) { return contains(voters, id); }));
  if (counted < wanted) {
    log_ids candidates;
    for (const log_id id : staying) {
      if (!contains(voters, id) && ready.contains(id)) {
        candidates.push_back(id);
      }
    }
    // With an even number of voters for longer than a moment, one more failure would stop them.
    const std::size_t needed = voters.size() % 2 == 1 && wanted - counted >= 2 ? 2 : 1;
    if (candidates.size() < needed) {
      return std::nullopt;
    }
    voter_change change{voters, candidates.front()};
    change.voters.push_back(change.added);
    return change;
  }
  const auto leaving =
      std::ranges::find_if(voters, [&](log_id voter) { return !contains(staying, voter); });
  if (leaving != voters.end()) {
    return without(voters, *leaving, leader);
  }
  if (counted > wanted) {
    const auto youngest = std::find_if(staying.rbegin(), staying.rend(), [&](log_id id) {
      return id != leader && contains(voters, id);
    });
    return without(voters, *youngest, leader);
  }
  return std::nullopt;
}

}  // namespace casty::consensus
