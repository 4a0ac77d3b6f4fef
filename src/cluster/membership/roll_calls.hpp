/// @file
/// Finds out whether this member is on the side of a partition that will stay.
///
/// With the agreed log in PostgreSQL or etcd, both sides can still change the cluster state.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// An event: see `service_host::call_roll`.
struct roll_call_requested {
  std::uint64_t token;  // comes back with the result
};

class roll_calls {
 public:
  void begin(std::uint64_t token, member_id self, duration deadline) {
    open_[token] = {deadline, {self}};
  }
  void replied(std::uint64_t token, member_id from) {
    if (const auto found = open_.find(token); found != open_.end()) {
      found->second.present.insert(from);
    }
  }
  /// @param ended  (token, has_majority) -> void, for each call that has its result.
  template <class Ended>
  void take_results(duration now, const cluster_state& state, const Ended& ended) {
    std::erase_if(open_, [&](const auto& each) {
      const auto& [deadline, present] = each.second;
      const bool has_majority =
          2 * present.size() + present.count(state.get().leader) > state.members().size();
      if (has_majority || now >= deadline) {
        ended(each.first, has_majority);
      }
      return has_majority || now >= deadline;
    });
  }

 private:
  struct open_call {
    duration deadline;
    std::set<member_id> present;
  };

  std::map<std::uint64_t, open_call> open_;
};

}  // namespace casty::cluster
