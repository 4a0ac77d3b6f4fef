/// @file
/// `split_watch`: finds a second cluster with the same id, as a machine forms that has returned to
/// a snapshot of its `data_dir`.
///
/// Within one cluster, two nodes that both have a leader also have members in common. So a member
/// with a leader sends its members to a stranger with its cluster id, and the receiver compares.
#pragma once

#include <algorithm>
#include <optional>
#include <tuple>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// Each step needs messages that keep coming. Those of a removed member end with its leader, and
/// delayed ones arrive all at once.
class split_watch {
 public:
  /// A stranger has sent a heartbeat. True if it gets the list of members now.
  [[nodiscard]] bool stranger_heard(duration now) noexcept {
    return strangers_.extend(now) >= duration::seconds(1) && may_introduce(now);
  }
  [[nodiscard]] bool may_introduce(duration now) noexcept {
    const bool is_due = now >= introduces_at_;
    introduces_at_ = is_due ? now + duration::milliseconds(100) : introduces_at_;
    return is_due;
  }

  struct finding {
    bool is_new = false;      // to be reported
    bool is_settled = false;  // the other side has had the time to report it, too
  };
  /// A list of members has arrived, none of which is a member here.
  [[nodiscard]] finding rival_heard(duration now) noexcept {
    const duration lasted = rivals_.extend(now);
    const bool was_reported = is_reported_;
    is_reported_ = lasted >= duration::seconds(1);
    return {is_reported_ && !was_reported, lasted >= duration::seconds(2)};
  }
  [[nodiscard]] bool has_recent_rival(duration now) const noexcept {
    return is_reported_ && rivals_.last && now - *rivals_.last < duration::seconds(30);
  }

  /// The side with fewer members gives way, then the one with fewer founders, then the one whose
  /// first address is greater. Neither list is empty.
  [[nodiscard]] static bool gives_way(const std::vector<node_incarnation>& own,
                                      const std::vector<node_incarnation>& other,
                                      const std::vector<node_description>& founders) {
    const auto founders_in = [&](const std::vector<node_incarnation>& side) {
      return std::ranges::count_if(side, [&](const node_incarnation& each) {
        return std::ranges::count(founders, each.address, &node_description::address) != 0;
      });
    };
    const auto first_of = [](const std::vector<node_incarnation>& side) {
      return std::ranges::min(side, {}, &node_incarnation::address).address;
    };
    return std::tuple(own.size(), founders_in(own), first_of(other)) <
           std::tuple(other.size(), founders_in(other), first_of(own));
  }

 private:
  struct series {
    duration first = {};
    std::optional<duration> last = {};

    // Returns how long messages have come without a pause.
    duration extend(duration now) noexcept {
      first = last && now - *last < duration::seconds(1) ? first : now;
      last = now;
      return now - first;
    }
  };

  series strangers_;
  series rivals_;
  duration introduces_at_ = {};
  bool is_reported_ = false;
};

}  // namespace casty::cluster
