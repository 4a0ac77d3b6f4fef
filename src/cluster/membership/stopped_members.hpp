/// @file
/// The former members whose leases need no wait, because they have stopped in order.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cluster/membership/gossip.hpp"

namespace casty::cluster {

/// A member that stops in order gives up its lease, and tells the leader. If the whole cluster
/// stops, no leader remembers that. So each node stores the members that it has been, and publishes
/// them after its restart. Without such a record, as after a crash, the leader waits for the lease.
class stopped_members {
 public:
  /// @param own  The members that this node has stored with the log that it continues.
  stopped_members(std::vector<member_id> own, gossip& records);

  /// Takes each changed record of another member, and ignores those with other keys.
  void read(const gossip& records, member_id writer, const std::string& key);
  [[nodiscard]] bool contains(member_id member) const noexcept { return known_.contains(member); }
  /// The list that this node stores when its present member has stopped.
  [[nodiscard]] std::vector<member_id> own_with(member_id present) const;

 private:
  std::vector<member_id> own_;
  std::set<member_id> known_;
};

}  // namespace casty::cluster
