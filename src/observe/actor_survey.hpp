/// @file
/// Looks for actors that are stuck or behind: long mailboxes, long waits, and cycles of waits.
#pragma once

#include <functional>
#include <vector>

#include "observe/actor_rows.hpp"

namespace casty::observe {

struct actor_survey {
  bool is_complete = true;
  std::vector<actor_row> mailboxes;  // the longest first
  std::vector<actor_row>
      waiting;  // the longest first; sleepers only if they are entities with mail
  /// In each, an actor awaits the next one, and the last one awaits the first.
  std::vector<std::vector<actor_row>> cycles;
};

using census_taker = std::function<census_result(detail::worker_pool&, detail::census::visitor)>;

/// @param take  A simulation must let virtual time pass, where the default blocks.
[[nodiscard]] actor_survey survey_actors(detail::worker_pool& system,
                                         const census_taker& take = take_census);

}  // namespace casty::observe
