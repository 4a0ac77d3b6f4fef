/// @file
/// The duty of the leader that counts the leases of clients, and removes clients without one.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "cluster/membership/leader_duty.hpp"

namespace casty::cluster {

/// A lease counts as in `leader_decisions`. The election and the admission count as renewals.
class client_leases final : public leader_duty {
 public:
  /// Only while the leader lease is valid.
  ///
  /// @param applied  The index of the client's state.
  /// @returns        False once the removal of the client is decided.
  [[nodiscard]] bool renew(duration now, member_id id, std::uint64_t applied);

  // leader_duty
  [[nodiscard]] bool is_used(const cluster_state& state) const override {
    return !state.get().clients.rows.empty();
  }
  [[nodiscard]] bool may_leave(const cluster_state& /*state*/, member_id /*self*/) const override {
    return true;
  }
  void begin_term() override { *this = {}; }
  [[nodiscard]] std::vector<change> decide(duration now, const cluster_state& state,
                                           const lease_check& has_lease_ended) override;
  [[nodiscard]] std::vector<addressed_message> take_messages(
      duration /*now*/, const cluster_state& /*state*/) override {
    return {};
  }
  [[nodiscard]] duration next_deadline(duration /*now*/) const noexcept override {
    return duration::max();
  }
  [[nodiscard]] std::uint64_t applied_by_others(const cluster_state& state) const override;

 private:
  struct lease {
    duration renewed_at = {};
    std::uint64_t applied = 0;
    bool is_removed = false;
  };

  std::map<member_id, lease> leases_;
  duration decided_at_;
  // Each renewal carries the state. So one lease after an index, a client has it, or has no lease.
  std::deque<std::pair<duration, std::uint64_t>> recent_indexes_;
  std::uint64_t aged_index_ = 0;
};

}  // namespace casty::cluster
