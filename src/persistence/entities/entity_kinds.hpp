/// @file
/// Turns the code of `behaviors::entity` into the entities of one type on this node.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "casty/persistence/detail/entity_kind.hpp"
#include "persistence/entities/call_runner.hpp"
#include "persistence/entities/snapshot_cache.hpp"

namespace casty::detail {

/// The options are those of `entity_options`.
struct kind_settings {
  std::shared_ptr<const entity_code> code;
  journal store;
  std::string type;  // for errors and metrics
  std::string prefix = {};
  std::optional<snapshot_policy> snapshots = {};
  std::uint32_t commands_per_write = 64;
  handler_versions versions = {};
  std::string system = {};  // of a hosted type
};

/// Returns a kind without its runners.
///
/// @throws  `casty::error` with bad_argument.
[[nodiscard]] entity_kind make_kind(const kind_settings& settings);
/// @param spawn  Starts an actor that lives as long as the entities.
void spawn_runners(entity_kind& kind, const outcome_sender& send,
                   const std::function<actor_handle(behavior_base&&)>& spawn);
/// The behavior has the protocol of the kind's code.
[[nodiscard]] behavior_base entity_of_kind(const std::shared_ptr<const entity_kind>& kind,
                                           const std::string& id);

}  // namespace casty::detail
