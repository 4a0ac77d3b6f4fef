#include "cluster/membership/quorum_loss.hpp"

#include <iterator>
#include <utility>

namespace casty::cluster {

namespace {

constexpr duration answer_current_for = duration::seconds(1);

}  // namespace

// Ids grow, so new members are at the end.
void quorum_loss::add_members(const cluster_state& state) {
  const std::map<member_id, member>& members = state.members();
  for (auto each = members.upper_bound(last_member_); each != members.end(); ++each) {
    logs_[each->second.node.log_id] = identity(each->second.node);
    last_member_ = each->first;
  }
}

void quorum_loss::set_unapplied(const std::vector<node_incarnation>& admitted) {
  unapplied_ = admitted;
  for (const node_incarnation& each : admitted) {
    logs_[each.log_id] = each;
  }
}

void quorum_loss::forget_others(const cluster_state& state,
                                const std::vector<std::uint64_t>& voters) {
  std::set<std::uint64_t> needed(voters.begin(), voters.end());
  for (const auto& [id, each] : state.members()) {
    needed.insert(each.node.log_id);
  }
  for (const node_incarnation& each : unapplied_) {
    needed.insert(each.log_id);
  }
  const auto is_old = [&](std::uint64_t log) {
    return !needed.contains(log) && !needed_.contains(log);
  };
  std::erase_if(logs_, [&](const auto& each) { return is_old(each.first); });
  std::erase_if(heard_, [&](const auto& each) { return is_old(each.first); });
  std::erase_if(lost_, is_old);
  std::set<std::string> addresses;
  for (const auto& [log, node] : logs_) {
    addresses.insert(node.address);
  }
  std::erase_if(newest_, [&](const auto& each) { return !addresses.contains(each.first); });
  needed_ = std::move(needed);
}

bool quorum_loss::node_met(const node_incarnation& node) {
  node_incarnation& newest = newest_[node.address];
  if (node.incarnation > newest.incarnation ||
      (node.incarnation == newest.incarnation && newest.log_id == 0)) {
    newest = node;
  }
  return node.incarnation == newest.incarnation;
}

void quorum_loss::node_heard(duration now, const node_incarnation& node, bool is_giving_up,
                             bool has_newer_log) {
  constexpr duration never = duration::nanoseconds(INT64_MIN);
  constexpr std::size_t heard_max = 10'000;  // peers can invent log ids
  if (heard_.size() >= heard_max && !logs_.contains(node.log_id)) {
    return;
  }
  heard_[node.log_id] = {is_giving_up ? now : never, is_giving_up && has_newer_log ? now : never};
}

bool quorum_loss::is_replaced(const node_incarnation& node) const {
  const auto newest = newest_.find(node.address);
  return newest != newest_.end() && newest->second.incarnation > node.incarnation &&
         newest->second.log_id != 0 && newest->second.log_id != node.log_id;
}

std::vector<std::uint64_t> quorum_loss::lost_among(const std::vector<std::uint64_t>& voters) const {
  std::vector<std::uint64_t> lost;
  std::ranges::copy_if(voters, std::back_inserter(lost), [&](std::uint64_t voter) {
    const auto node = logs_.find(voter);
    return lost_.contains(voter) || (node != logs_.end() && is_replaced(node->second));
  });
  return lost;
}

std::set<std::string> quorum_loss::addresses_of(const std::vector<std::uint64_t>& voters) const {
  std::set<std::string> addresses;
  for (const std::uint64_t voter : voters) {
    if (const auto node = logs_.find(voter); node != logs_.end()) {
      addresses.insert(node->second.address);
    }
  }
  return addresses;
}

bool quorum_loss::is_ready(duration now, const std::vector<std::uint64_t>& voters) const {
  const std::vector<std::uint64_t> lost = lost_among(voters);
  const auto may_vote = [&](std::uint64_t voter) {
    const auto last = heard_.find(voter);
    return std::ranges::find(lost, voter) == lost.end() &&
           (logs_.contains(voter) || !has_joined_) &&
           (last == heard_.end() || now - last->second.newer_log_at >= answer_current_for);
  };
  return !voters.empty() &&
         static_cast<std::size_t>(std::ranges::count_if(voters, may_vote)) <= voters.size() / 2;
}

bool quorum_loss::may_give_up(duration now, const std::vector<std::uint64_t>& voters,
                              const cluster_state& state, const std::string& own_address) const {
  const auto agrees = [&](const node_incarnation& node) {
    const auto last = heard_.find(node.log_id);
    return node.address == own_address || is_replaced(node) ||
           (last != heard_.end() && now - last->second.ready_at < answer_current_for);
  };
  return is_ready(now, voters) && std::ranges::all_of(unapplied_, agrees) &&
         std::ranges::all_of(state.members(),
                             [&](const auto& each) { return agrees(identity(each.second.node)); });
}

}  // namespace casty::cluster
