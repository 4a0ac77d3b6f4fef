/// @file
/// The work of the walk for one entity: compares its snapshot with its events, or rebuilds it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "casty/core/task.hpp"
#include "persistence/entities/spare_replay.hpp"

namespace casty::detail {

enum class snapshot_finding : std::uint8_t {
  none,          ///< it is right, is missing, cannot be read, or is the only source of its state
  discarded,     ///< this program does not accept its label
  reordered,     ///< a replay gives the same bytes in another order, which may have no meaning
  stale,         ///< two replays agree on another state
  unrepeatable,  ///< two replays give different states
  unreplayable,  ///< an event makes its handler or its decoder throw
};

struct reviewed_snapshot {
  snapshot_finding finding = snapshot_finding::none;
  /// For a snapshot that is discarded, reordered or stale.
  std::optional<stored_snapshot> replacement = {};
  std::string reason = {};  // for `unreplayable`
};

/// @param source  Its kind has a cache. It outlives the task.
/// @throws        `casty::error` with the failure of the journal, or of the pause.
[[nodiscard]] task<reviewed_snapshot> review_snapshot(const replay_source* source);

}  // namespace casty::detail
