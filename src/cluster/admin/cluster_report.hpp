/// @file
/// The metrics and findings about the members, shards and copies of a cluster, for an observer.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/admin/member_contact.hpp"
#include "cluster/membership/gossip.hpp"
#include "cluster/services/copy_reports.hpp"
#include "cluster/services/dormant_types.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/state/cluster_state.hpp"
#include "observe/node_source.hpp"

namespace casty::cluster {

/// @thread  The event loop.
class cluster_report {
 public:
  /// Counts the shards that have got another owner.
  void state_changed(const cluster_state& state);
  void add_to(observe::node_report& report, const cluster_state& state,
              const member_contact& contact, const copy_reports& copies,
              const unused_types& unused) const;

 private:
  struct seen_owners {
    std::uint64_t changed_at = 0;
    std::vector<member_id> owners;  // the last one of each shard
    std::uint64_t moves = 0;
  };

  std::map<std::string, seen_owners> types_;
};

/// Adds a notice for each dormant type that is not dropped, and their number.
void add_dormant_types(observe::node_report& report, const unused_types& unused);
/// Adds the lag of each projection, and the owners that lack it.
void add_projections(observe::node_report& report, const cluster_state& state,
                     const node_journals& journals);
/// Adds a finding for each member whose wall clock differs from the others, and their number.
void add_clocks(observe::node_report& report, const cluster_state& state, const gossip& records);

}  // namespace casty::cluster
