/// @file
/// The shard table: which member owns each shard. It is a part of the cluster state.
///
/// Each change of an owner has an epoch, which grows. Commands name the epoch on which they are
/// based, and rows with another epoch are skipped. So late and repeated commands do no harm.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/state/member_id.hpp"

namespace casty::cluster {

struct shard_row {
  std::uint64_t epoch = 0;  // of the last owner; 0: the shard never had one
  member_id owner = 0;      // 0: none
  /// Without an owner: the last one. Its member lease may still be valid.
  member_id former_owner = 0;

  friend bool operator==(const shard_row&, const shard_row&) = default;
};

/// All members that use a type define it in the same way.
struct shard_definition {
  std::uint32_t num_shards = 0;
  std::string protocol = {};
  std::vector<std::string> pinned_to = {};  // addresses; empty: the shards move

  friend bool operator==(const shard_definition&, const shard_definition&) = default;
};

struct shard_type {
  shard_definition definition = {};
  std::vector<member_id> users = {};  // members that send messages to it
  std::vector<member_id> hosts = {};  // the users that can own its shards, the oldest first
  std::vector<shard_row> rows = {};
  std::uint64_t changed_at = 0;  // the index of the last command that changed it

  friend bool operator==(const shard_type&, const shard_type&) = default;
};

/// Whether a type may get another definition. It must have no users, and each pinned shard that
/// ever had an owner must stay with its journal file.
[[nodiscard]] bool may_redefine(const shard_type& type, const shard_definition& wanted) noexcept;

/// Whether a member with these roles can own the shards of a type that needs `role`; empty: any.
[[nodiscard]] bool roles_can_host(const std::vector<std::string>& roles, const std::string& role);

using shard_table = std::map<std::string, shard_type>;

inline constexpr std::size_t shards_of_a_type_max = 4096;
inline constexpr std::size_t shards_max = 1'000'000;

// Changes, see `change` in cluster_state.hpp.

/// The proposer uses a type from now on.
struct use_shards {
  std::string type = {};
  shard_definition definition = {};
  bool is_host = false;
};
struct owner_change {
  std::uint32_t shard = 0;
  std::uint64_t epoch = 0;  // on which the decision is based
  member_id owner = 0;

  friend bool operator==(const owner_change&, const owner_change&) = default;
};
/// Names the owners of shards that have none. Proposed by the leader, for its term only.
struct assign_shards {
  std::string type = {};
  std::vector<owner_change> changes = {};
};
/// The proposer hands off its shards. If it names itself, it only gets a new epoch.
struct release_shards {
  std::string type = {};
  std::vector<owner_change> changes = {};
};

/// Gives each owned shard of a type with an epoch below `floor` a new one, with the same owner. All
/// later epochs of the cluster are at least `floor`.
struct raise_epochs {
  std::string type = {};
  std::uint64_t floor = 0;
};
/// The proposer, which uses the type, becomes its host if it has no other.
struct host_first {
  std::string type = {};
};

/// Numbers of requests shift an epoch by 20 bits.
inline constexpr std::uint64_t epoch_max = (std::uint64_t{1} << 44U) - 1;

/// The epoch with which a new cluster begins, so that epochs grow from one cluster to the next. It
/// counts 1,024 for each second since 2020.
///
/// @param wall_clock_us  Since 1970. The incarnation of a node is this time at its start.
[[nodiscard]] constexpr std::uint64_t epoch_at(std::uint64_t wall_clock_us) noexcept {
  constexpr std::uint64_t second = 1'000'000;
  constexpr std::uint64_t year_2020 = 1'577'836'800 * second;
  const std::uint64_t elapsed = wall_clock_us > year_2020 ? wall_clock_us - year_2020 : 0;
  return (elapsed / second * 1024) + (elapsed % second * 1024 / second);
}

/// @param index  Of the command.
/// @returns      False if the type is in use with another definition, or beyond a limit.
[[nodiscard]] bool apply(shard_table& table, std::uint64_t index, member_id proposer,
                         const use_shards& used);
/// @param epoch  Of the new owners.
/// @returns      Whether any row has changed. Also applies to the next function.
[[nodiscard]] bool apply(shard_table& table, std::uint64_t index, std::uint64_t epoch,
                         const assign_shards& assigned);
[[nodiscard]] bool apply(shard_table& table, std::uint64_t index, std::uint64_t epoch,
                         member_id proposer, const release_shards& released);
void apply(shard_table& table, std::uint64_t index, std::uint64_t epoch,
           const raise_epochs& raised);
/// @returns  Whether the proposer has become a host.
[[nodiscard]] bool apply(shard_table& table, std::uint64_t index, member_id proposer,
                         const host_first& first);
/// The shards of a removed member have no owner.
void remove_member(shard_table& table, std::uint64_t index, member_id removed);

[[nodiscard]] bool uses_type(const shard_table& table, const std::string& type,
                             member_id member) noexcept;
/// Whether a snapshot can be used.
[[nodiscard]] bool is_consistent(const shard_table& table) noexcept;

}  // namespace casty::cluster
