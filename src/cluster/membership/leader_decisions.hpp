/// @file
/// The decisions of the leader about members: which are unreachable, and which are removed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// The message with which a member renews its lease.
struct lease_renewal {
  std::int64_t sent_at = 0;  // nanoseconds of the member's clock; the confirmation returns it
  std::uint64_t applied = 0;
  std::vector<member_id> silent = {};  // neighbours
  bool has_stopped = false;            // it leaves, and its shards have moved
};

/// Belongs to one term. All times are from one clock, which also counts while the machine is
/// suspended. The caller uses the decisions only while the leader lease is valid.
class leader_decisions {
 public:
  leader_decisions(const cluster_timing& timing, member_id self, duration elected_at)
      : timing_(timing), self_(self), elected_at_(elected_at) {}

  /// @returns  Whether to confirm the renewal. False once the removal of the member is proposed.
  [[nodiscard]] bool renew(duration now, member_id from, const lease_renewal& renewal);

  /// The changes to propose now, in one command and for this term only. Nothing else is decided
  /// before `settle`.
  ///
  /// @param voters  The log ids of the members that vote: a leaving member hands over its vote
  ///                before it is removed.
  [[nodiscard]] std::vector<change> decide(duration now, const cluster_state& state,
                                           const std::vector<std::uint64_t>& voters);
  /// The changes have been applied, or never will be.
  void settle() noexcept;

  /// Whether the shards of this member, or former member, may be given to others.
  [[nodiscard]] bool has_lease_ended(duration now, member_id id) const noexcept;
  /// The member leaves, and has reported that it serves no shards.
  [[nodiscard]] bool has_stopped(member_id id) const noexcept;
  /// All members have applied the log up to this index.
  [[nodiscard]] std::uint64_t applied_by_all(const cluster_state& state) const noexcept;

 private:
  struct report {
    duration heard_at = {};
    duration renewed_at = {};  // confirmed
    std::uint64_t applied = 0;
    std::set<member_id> silent = {};
    bool has_stopped = false;
  };
  enum class opinion : std::uint8_t { reachable, unreachable, undecided };

  [[nodiscard]] duration last_renewal(member_id id) const noexcept;
  [[nodiscard]] opinion judge(duration now, member_id id,
                              const std::vector<member_id>& members) const;
  [[nodiscard]] std::vector<set_reachable> decide_reachable(duration now,
                                                            const cluster_state& state) const;
  void note_members(duration now, const cluster_state& state);
  void note_unreachable(duration now, std::set<member_id> unreachable);

  cluster_timing timing_;
  member_id self_;
  duration elected_at_;
  std::map<member_id, report> reports_;
  std::map<member_id, duration> members_since_;  // the election, or their admission
  std::set<member_id> unreachable_;
  duration changed_at_ = {};  // unreachable_
  duration first_at_ = {};    // since then it has not been empty
  std::set<member_id> removing_;
  bool is_open_ = false;
};

}  // namespace casty::cluster
