/// @file
/// Looks for actors that are stuck or behind: long mailboxes, long waits, and cycles of waits.
#pragma once

#include <vector>

#include "observe/actor_rows.hpp"

namespace casty::observe {

struct actor_survey {
  bool is_complete = true;
  std::vector<actor_row> mailboxes;  // the longest first
  std::vector<actor_row> waiting;    // the longest first; without actors that sleep
  /// In each, an actor awaits the next one, and the last one awaits the first.
  std::vector<std::vector<actor_row>> cycles;
};

[[nodiscard]] actor_survey survey_actors(detail::worker_pool& system);

}  // namespace casty::observe
