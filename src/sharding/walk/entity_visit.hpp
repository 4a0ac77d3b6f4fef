/// @file
/// `entity_visitor`: reviews one entity for the walk, at its pace, and acts on the finding.
#pragma once

#include <memory>
#include <string>

#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/sharding/detail/shard_region.hpp"
#include "persistence/entities/snapshot_review.hpp"
#include "sharding/walk/walked_shard.hpp"

namespace casty::sharding {

/// @thread  The thread of the walk.
class entity_visitor {
 public:
  /// @param type   Outlives this object.
  /// @param share  See `entity_options::walk_share`.
  entity_visitor(detail::cell* walk, const type_storage& type, detail::shard_actors shards,
                 std::shared_ptr<const detail::entity_kind> kind, double share) noexcept;

  /// The time since the last work does not count as work.
  void resume() noexcept;
  /// Rests for as long as the work so far demands, during an export, and while requests wait for
  /// long replays.
  ///
  /// @throws  `casty::error` with unavailable as soon as the shard cannot be used.
  [[nodiscard]] task<void> pause(const walked_shard* shard);

  /// True if the entity keeps a snapshot that is stale, or that its events cannot confirm.
  ///
  /// @throws  `casty::error` if the entity must be visited again.
  [[nodiscard]] task<bool> visit(const walked_shard* shard, std::string id);

 private:
  [[nodiscard]] task<void> separate_replays(const walked_shard* shard);
  /// False if the entity has needed no new snapshot, for example because it is erased now.
  [[nodiscard]] task<bool> replace(const walked_shard* shard, std::string id,
                                   stored_snapshot replacement);
  void report(const detail::reviewed_snapshot& reviewed, bool is_replaced, const std::string& name);

  detail::cell* walk_;
  const type_storage* type_;
  detail::shard_actors shards_;
  std::shared_ptr<const detail::entity_kind> kind_;
  double share_;
  duration resumed_at_;
  duration owed_rest_;
  unsigned separated_replays_ = 0;
};

}  // namespace casty::sharding
