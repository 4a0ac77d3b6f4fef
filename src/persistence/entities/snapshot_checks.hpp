/// @file
/// Reports problems with the snapshots of a type, before they cause an outage or a wrong reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "casty/core/task.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/log/entity_log.hpp"

namespace casty::detail {

/// Detects event handlers that have changed although the label of their snapshots has not. Each
/// system rebuilds the first few short snapshots of a type from their events, and compares.
///
/// A sample only reports. It neither changes the recovered state, nor fails the recovery.
class snapshot_sample {
 public:
  /// Whether this default snapshot is one of the samples.
  [[nodiscard]] static bool is_chosen(const entity_base& entity, const entity_log& log,
                                      std::uint64_t sequence);

  /// Replays the events up to `sequence`. The entity has its initial state before and afterwards.
  /// It gives up if the storage is slow, because requests wait for it.
  [[nodiscard]] task<void> rebuild(entity_base& entity, const entity_log& log,
                                   std::uint64_t sequence);
  /// Call it when the entity has the state of the snapshot. Does nothing without a rebuilt state.
  void compare(entity_base& entity, const entity_log& log) const;

 private:
  void hash_rebuilt_state(entity_base& entity, const entity_log& log, std::uint64_t sequence);

  std::optional<state_hash> rebuilt_hash_;
  bool has_stable_order_ = true;
};

// Each system writes these entries once for each type.

/// Warns if the history has become long, and the next deployment would replay it.
void check_unversioned_history(const entity_base& entity, const entity_log& log);
/// Warns if the state has half the size that a snapshot may have.
void check_state_size(const entity_base& entity, const entity_log& log, std::size_t bytes);
/// Warns that an entity with default snapshots begins with one that no replay can replace.
void warn_of_permanent_snapshot(const entity_base& entity, const entity_log& log);
/// Explains why the entities replay all events although they have snapshots.
void log_discarded_cache(const entity_base& entity, const entity_log& log);

}  // namespace casty::detail
