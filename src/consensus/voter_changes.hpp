/// @file
/// Decides which members of a cluster vote: one step at a time.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "consensus/raft_types.hpp"

namespace casty::consensus {

struct voter_change {
  log_ids voters = {};  // the whole new list; empty if the leader must resign first
  log_id added = 0;
};

[[nodiscard]] constexpr std::size_t wanted_voters(std::size_t members) noexcept {
  return members <= 2 ? 1 : members <= 4 ? 3 : 5;
}

/// The next step towards `wanted_voters`. Members that are leaving do not count.
///
/// @param members  As in `members_changed`.
/// @param ready    Learners that have the whole log, and have replied for a while.
[[nodiscard]] std::optional<voter_change> next_voter_change(const log_ids& voters,
                                                            const std::vector<log_member>& members,
                                                            const std::set<log_id>& ready,
                                                            log_id leader);

}  // namespace casty::consensus
