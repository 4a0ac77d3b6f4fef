/// @file
/// Detects that the agreed log can never have a leader again, because most voters have lost their
/// copies.
///
/// Without a stored log, a voter that restarts cannot vote any more. When this has happened to a
/// majority, the remaining members give up their cluster, and form or join another one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// All times are from one clock.
class quorum_loss {
 public:
  void add_members(const cluster_state& state);
  /// After a restart, the state is the last snapshot until a leader commits the later entries. The
  /// nodes that these entries admit count as members, too, until `joined`.
  void set_unapplied(const std::vector<node_incarnation>& admitted);
  [[nodiscard]] const std::vector<node_incarnation>& unapplied() const noexcept {
    return unapplied_;
  }
  /// Forgets nodes that were neither members nor voters, now and at the last call. Call it once a
  /// minute: a voter may return to the list when the log is truncated.
  ///
  /// @param voters  Their log ids.
  void forget_others(const cluster_state& state, const std::vector<std::uint64_t>& voters);
  /// Nodes that it remembers, for tests.
  [[nodiscard]] std::size_t known_nodes() const noexcept {
    return std::max({logs_.size(), lost_.size(), newest_.size(), heard_.size()});
  }
  /// This node has become a member, and so has applied the admission of all voters that are still
  /// members. From now on, an unknown voter is a former member, which can never lead again.
  void joined() noexcept {
    has_joined_ = true;
    unapplied_.clear();
  }
  /// The newest incarnation that was met at an address; 0 if there is none.
  [[nodiscard]] std::uint64_t newest_at(const std::string& address) const {
    const auto found = newest_.find(address);
    return found == newest_.end() ? 0 : found->second.incarnation;
  }
  /// A handshake or a message has shown this incarnation. The log id is 0 if it is unknown.
  ///
  /// @returns  False if a later incarnation is known.
  bool node_met(const node_incarnation& node);
  /// A member of the same cluster has sent a heartbeat, or a node that has no cluster yet.
  ///
  /// @param is_giving_up   The other member is ready to give up the cluster.
  /// @param has_newer_log  The other member would never vote for this one.
  void node_heard(duration now, const node_incarnation& node, bool is_giving_up,
                  bool has_newer_log);

  /// Another member knows that this log no longer exists.
  void log_lost(std::uint64_t log) { lost_.insert(log); }
  /// The logs in `voters` that have been replaced by other logs.
  [[nodiscard]] std::vector<std::uint64_t> lost_among(
      const std::vector<std::uint64_t>& voters) const;
  /// The last known addresses of voters, given by their log ids.
  [[nodiscard]] std::set<std::string> addresses_of(const std::vector<std::uint64_t>& voters) const;
  /// True if so many voters have been replaced that the others are not a majority.
  ///
  /// @param voters  Their log ids.
  [[nodiscard]] bool is_ready(duration now, const std::vector<std::uint64_t>& voters) const;
  /// True if this member is ready, and all other members are ready or have been replaced.
  [[nodiscard]] bool may_give_up(duration now, const std::vector<std::uint64_t>& voters,
                                 const cluster_state& state, const std::string& own_address) const;

 private:
  struct heard {
    duration ready_at = duration::nanoseconds(INT64_MIN);
    duration newer_log_at = duration::nanoseconds(INT64_MIN);
  };

  // Another incarnation, with another log, runs at the same address.
  [[nodiscard]] bool is_replaced(const node_incarnation& node) const;

  bool has_joined_ = false;
  std::vector<node_incarnation> unapplied_;
  member_id last_member_ = 0;                       // of those in `logs_`
  std::set<std::uint64_t> needed_;                  // at the last call of `forget_others`
  std::map<std::uint64_t, node_incarnation> logs_;  // of all members so far
  std::set<std::uint64_t> lost_;                    // known from others
  std::map<std::string, node_incarnation> newest_;  // by address
  std::map<std::uint64_t, heard> heard_;            // by log id
};

}  // namespace casty::cluster
