/// @file
/// The actor that receives each `admission_request` of the entities of one type on this node. It
/// has a `journal_keeper` for each journal that they use, and publishes what the keepers report.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"
#include "cluster/services/node_services.hpp"
#include "sharding/storage/start_guard.hpp"

namespace casty::sharding {

struct gate_settings {
  std::string type;
  const cluster::node_services* services;
  std::vector<std::string> pinned_to;  // if it is not empty, each node has its own journal
  std::optional<journal> checked;      // see `keeper_settings::is_checked`
  start_guard guard;
  std::optional<journal> accepted;  // by the guard, at the spawn
};

[[nodiscard]] detail::actor_handle spawn_gate(actor_system& system, gate_settings settings);
/// Call it when this node has become a member.
void notify_gate(const detail::actor_handle& gate);
/// See `shard_storage::report_closure`.
void publish_closure(const detail::actor_handle& gate, std::string reason);

}  // namespace casty::sharding
