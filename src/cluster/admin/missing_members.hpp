/// @file
/// Remembers the members that have failed, because the agreed state forgets them within seconds.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"
#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// A member is missing until its address returns, or a new address replaces it, as that of a new
/// pod does. After an hour, the smaller cluster counts as intended.
///
/// @thread  The event loop.
class missing_members {
 public:
  void state_changed(duration now, const cluster_state& state, const std::string& own);
  /// @param state  After the removal.
  void removed(duration now, const member& gone, const cluster_state& state);

  /// The time of each removal, by address.
  [[nodiscard]] std::map<std::string, duration> read(duration now) const;

 private:
  void match(duration now);

  std::set<std::string> addresses_;  // of the members
  std::vector<duration> arrivals_;   // of new addresses that have replaced none
  std::map<std::string, duration> missing_;
};

}  // namespace casty::cluster
