/// @file
/// Snapshots that only the current writer of a shard may save. casty's own journals support them.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// A former owner may be paused just before it sends a snapshot. Without the fence, that snapshot
/// could replace a corrected one, and the walk would not visit the entity again.
///
/// @thread  Any.
class fenced_snapshots {
 public:
  virtual ~fenced_snapshots() = default;

  /// Like `save_snapshot`, but it fails with conflict if a later writer was admitted.
  virtual void save_snapshot_as(const journal_writer& writer, std::string_view entity,
                                stored_snapshot snapshot, std::uint32_t keep,
                                reply_to<journal_status> done) = 0;
};

}  // namespace casty::detail
