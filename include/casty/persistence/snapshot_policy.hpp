/// @file
/// `snapshot_policy`: when an entity stores its state, and which events it deletes then.
#pragma once

#include <cstdint>

namespace casty {

/// Determines when snapshots of the state are stored. Recovery begins with the newest snapshot
/// instead of the first event. As long as its events exist, a snapshot is only a cache: another
/// build of the program replays these events, unless it has the same `replay_version`.
struct snapshot_policy {
  std::uint64_t events = 0;     ///< take one after this many events; 0: never
  std::uint32_t keep = 2;       ///< number of snapshots to keep, at least 1
  bool deletes_events = false;  ///< delete events up to the oldest kept snapshot
  /// An entity that has met fields of a later program saves no snapshot and deletes no event, so
  /// that program finds them again. After a permanent rollback, this option accepts their loss.
  bool drops_unknown_fields = false;
};

}  // namespace casty
