/// @file
/// Turns the measurements of a system into sentences about what is wrong.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "observe/actor_survey.hpp"
#include "observe/node_source.hpp"

namespace casty::observe {

/// A stall that has ended stays a finding for 30 s, so that a look at the wrong moment shows it.
///
/// @thread  One at a time.
class finder {
 public:
  /// @param surveyed_at  The time of the survey.
  [[nodiscard]] std::vector<finding> findings_of(detail::worker_pool& system,
                                                 const actor_survey& survey,
                                                 std::int64_t surveyed_at);

 private:
  void add_cycles(std::vector<finding>& to, const actor_survey& survey, std::int64_t surveyed_at,
                  std::int64_t now);

  std::map<std::string, std::int64_t> cycles_;  // by their text, with the time when last seen
};

}  // namespace casty::observe
