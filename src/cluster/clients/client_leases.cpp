#include "cluster/clients/client_leases.hpp"

#include <algorithm>

namespace casty::cluster {

bool client_leases::renew(duration now, member_id id, std::uint64_t applied) {
  lease& renewed = leases_[id];
  renewed.renewed_at = now;
  renewed.applied = std::max(renewed.applied, applied);
  return !renewed.is_removed;
}

std::vector<change> client_leases::decide(duration now, const cluster_state& state,
                                          const lease_check& /*has_lease_ended*/) {
  const cluster_state::content& agreed = state.get();
  const duration length = lengthened(agreed.timing.member_lease);
  if (recent_indexes_.empty() || recent_indexes_.back().second != agreed.index) {
    recent_indexes_.emplace_back(now, agreed.index);
  }
  for (; !recent_indexes_.empty() && now >= recent_indexes_.front().first + length;
       recent_indexes_.pop_front()) {
    aged_index_ = recent_indexes_.front().second;
  }

  // Clients could not renew while this node was paused, or lacked the leader lease.
  const duration lost_time =
      std::max(now - std::exchange(decided_at_, now) - agreed.timing.voter_heartbeat, duration());
  std::erase_if(leases_,
                [&](const auto& each) { return !agreed.clients.rows.contains(each.first); });
  remove_members removed;
  for (const auto& [id, client] : agreed.clients.rows) {
    lease& counted = leases_.try_emplace(id, lease{now}).first->second;
    counted.renewed_at = std::min(counted.renewed_at + lost_time, now);
    counted.is_removed |= now >= counted.renewed_at + length + agreed.timing.removal_delay;
    if (counted.is_removed) {
      removed.members.push_back(id);
    }
  }
  return removed.members.empty() ? std::vector<change>() : std::vector<change>{removed};
}

// The first state of a client includes its admission, whose index is its id.
std::uint64_t client_leases::applied_by_others(const cluster_state& state) const {
  std::uint64_t applied = state.get().index;
  for (const auto& [id, client] : state.get().clients.rows) {
    const auto found = leases_.find(id);
    applied = std::min(applied, std::max(id, found == leases_.end() ? 0 : found->second.applied));
  }
  return std::max(applied, aged_index_);
}

}  // namespace casty::cluster
