/// @file
/// Describes the copies of a replicated type for the program `casty`.
#pragma once

#include <string>

#include "cluster/admin/member_contact.hpp"
#include "cluster/services/copy_reports.hpp"
#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// Returns a JSON object with the stores, hosts and histories, the in-sync sets, the copies that
/// lag, and the shards that wait. Returns `null` if the type is not replicated.
[[nodiscard]] std::string describe_copies(const cluster_state& state, const std::string& type,
                                          const member_contact& contact,
                                          const copy_reports& reports,
                                          const member_answers& answers);

/// The reason why the copies of a store cannot be replaced; empty if they can.
[[nodiscard]] std::string drain_obstacle(const cluster_state& state, const std::string& type,
                                         store_id drained);

}  // namespace casty::cluster
