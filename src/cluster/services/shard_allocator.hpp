/// @file
/// The decisions of the leader about the owners of shards: gives shards without an owner to the
/// members with the fewest, and plans moves until all members have the same number.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/cluster/shard_strategy.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/membership/leader_duty.hpp"
#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

using shard_strategies = std::map<std::string, shard_strategy>;

/// Whether a member is up and reachable, so that it can receive shards.
[[nodiscard]] bool can_receive(const cluster_state& state, member_id id);

/// Moves that would make the numbers of shards even: first for each type, then in total. A pure
/// function of the state, so a new leader continues where the last one has stopped. While members
/// of several versions are up, shards leave only members that leave. For replicated types, see
/// copy_owners.hpp.
///
/// @param strategies  By type. Null: none.
/// @returns           For each owner, at most 16 moves, or 1,000 if it leaves.
[[nodiscard]] std::map<member_id, std::vector<shard_move>> plan_moves(
    const cluster_state& state, const shard_strategies* strategies);

/// The reason for which `plan_moves` takes shards of a type from their owner, for operators.
[[nodiscard]] std::string reason_of_moves(const cluster_state& state,
                                          const shard_strategies* strategies,
                                          const std::string& type, member_id owner);

/// Whether a leaving member owns shards that another member can take, or has copies that must be
/// replaced first.
[[nodiscard]] bool can_hand_off_shards(const cluster_state& state, member_id leaving);

[[nodiscard]] bool owns_shards(const cluster_state& state, member_id owner);

class shard_allocator final : public leader_duty {
 public:
  /// @param has_busy_entities  Of this member. While it is true, the member keeps its last shards.
  explicit shard_allocator(const shard_strategies* strategies,
                           const bool* has_busy_entities = nullptr) noexcept
      : strategies_(strategies), has_busy_entities_(has_busy_entities) {}

  [[nodiscard]] bool is_used(const cluster_state& state) const override {
    return !state.get().shards.empty();
  }
  /// Shards that no other member can take end with the leaving member.
  [[nodiscard]] bool may_leave(const cluster_state& state, member_id self) const override {
    return !can_hand_off_shards(state, self) &&
           (has_busy_entities_ == nullptr || !*has_busy_entities_ || !owns_shards(state, self));
  }
  void begin_term() override { *this = shard_allocator(strategies_, has_busy_entities_); }
  /// The changes to propose for shards without an owner, for this term only. The shards of a new
  /// type wait until all members use it, but no longer than 40 ms.
  [[nodiscard]] std::vector<change> decide(duration now, const cluster_state& state,
                                           const lease_check& has_lease_ended) override;
  /// The moves to request now. They are requested again until they are done. There are none until
  /// the same members have hosted the same types for a second, except from owners without a store.
  [[nodiscard]] std::vector<addressed_message> take_messages(duration now,
                                                             const cluster_state& state) override;
  /// The time at which a new type stops waiting for more members.
  [[nodiscard]] duration next_deadline(duration now) const noexcept override;

 private:
  [[nodiscard]] bool may_begin(duration now, const cluster_state& state, const std::string& name,
                               const shard_type& type);

  const shard_strategies* strategies_;
  const bool* has_busy_entities_;
  std::map<std::string, duration> new_types_;  // first seen at
  std::vector<member_id> hosts_;               // of all types, one after the other
  duration changed_at_ = {};                   // hosts_
  duration request_at_ = {};
  std::uint64_t settled_at_ = 0;  // the index of a state in which no replicated shard must move
};

/// A strategy that takes all shards from the excluded members, and spreads them over the others.
///
/// @param strategy  Decides first, and sees only the other members. May be empty.
[[nodiscard]] shard_strategy without_hosts(shard_strategy strategy, std::set<member_id> excluded);

/// The strategy of a type. If it fails, it has no effect, and its first failure is logged.
[[nodiscard]] shard_strategy checked_strategy(const logger& log,
                                              const casty::detail::shard_type_options& type);

}  // namespace casty::cluster
