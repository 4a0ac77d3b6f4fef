/// @file
/// The copy table: the stores of each replicated type, and the in-sync set of each shard. It is a
/// part of the cluster state.
///
/// Only the owner of a shard and an operator change its set. The removal of a member changes no
/// set, so any in-sync copy can continue a shard after a restart of all nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/state/member_id.hpp"
#include "cluster/state/shard_table.hpp"

namespace casty::cluster {

/// A random number that is not 0. A store keeps it for ever.
using store_id = std::uint64_t;

struct replication_rules {
  std::uint32_t replicas = 0;
  std::optional<std::uint32_t> min_acks = {};

  friend bool operator==(const replication_rules&, const replication_rules&) = default;
};

struct store_row {
  store_id id = 0;
  member_id member = 0;  // 0: the store is absent
  std::string address = {};
  std::string zone = {};
  bool is_durable = false;
  bool is_draining = false;
  /// The store was in memory, and another one has been opened at its address.
  bool is_gone = false;
  replication_rules rules = {};  // of its node

  friend bool operator==(const store_row&, const store_row&) = default;
};

struct copy_row {
  std::vector<store_id> in_sync = {};  // in ascending order; empty: unknown
  std::uint64_t version = 0;           // the index of the last command that changed the set
  std::uint64_t lost_at = 0;           // the index of the last recovery; 0: none

  friend bool operator==(const copy_row&, const copy_row&) = default;
};

struct replicated_type {
  /// The strictest values of the present stores, so that one node cannot weaken the others'
  /// promise.
  replication_rules rules = {};
  /// In the order of their ids. A member has at most one. Each absent store is in some set.
  std::vector<store_row> stores = {};
  std::vector<copy_row> rows = {};
  std::uint64_t changed_at = 0;  // the index of the last command that changed the type

  friend bool operator==(const replicated_type&, const replicated_type&) = default;
};

/// Only the present stores count, because an absent one has lost its memory.
[[nodiscard]] bool has_stores_in_memory(const replicated_type& type);

using copy_table = std::map<std::string, replicated_type>;

inline constexpr std::size_t zone_bytes_max = 256;

// Changes, see `change` in cluster_state.hpp.

/// The proposer, which uses the type, has this store instead of any earlier one, and becomes a
/// host.
struct open_store {
  std::string type = {};
  store_id id = 0;
  std::string zone = {};
  bool is_durable = false;
  replication_rules rules = {};
};
/// The store of the proposer becomes absent. The proposer stays a host, and keeps its shards.
struct close_store {
  std::string type = {};
};
/// A draining store gets no new copies, and the primaries replace its copies.
struct drain_store {
  std::string type = {};
  store_id id = 0;
  bool is_draining = true;
};
struct named_store {
  store_id id = 0;
  member_id member = 0;  // counts only for a store that the change adds
};
struct in_sync_change {
  std::uint32_t shard = 0;
  std::uint64_t epoch = 0;    // on which the decision is based
  std::uint64_t version = 0;  // likewise
  std::vector<named_store> stores = {};
};
/// Replaces the sets of shards that the proposer owns. An outdated change of a shard is skipped.
struct set_in_sync {
  std::string type = {};
  std::vector<in_sync_change> changes = {};
};
struct recovered_shard {
  std::uint32_t shard = 0;
  std::uint64_t version = 0;  // of the set that the operator has given up
};
/// Accepts a loss: empties the sets, and gives the owned shards a new epoch. If no store is left
/// then, the type is not replicated any more.
struct recover_shards {
  std::string type = {};
  std::vector<recovered_shard> shards = {};
};

/// A command while it is applied, with the tables that it changes.
struct copy_command {
  copy_table& copies;
  shard_table& shards;
  std::uint64_t index = 0;
  std::uint64_t new_epoch = 0;
  member_id proposer = 0;
};

/// The reason why `open_store` has no effect.
enum class store_refusal : std::uint8_t {
  none,
  invalid,
  not_a_user,
  in_use,
  durability_differs,
  not_replicated
};

[[nodiscard]] store_refusal refusal_of(const copy_table& copies, const shard_table& shards,
                                       member_id proposer, const open_store& opened);

/// @param address  Of the proposer.
/// @returns        Whether the table has changed. Also applies to the next functions.
[[nodiscard]] bool apply(const copy_command& current, const std::string& address,
                         const open_store& opened);
[[nodiscard]] bool apply(const copy_command& current, const close_store& closed);
[[nodiscard]] bool apply(const copy_command& current, const drain_store& drained);
[[nodiscard]] bool apply(const copy_command& current, const set_in_sync& wanted);
[[nodiscard]] bool apply(const copy_command& current, const recover_shards& recovered);
/// The stores of a removed member are absent.
void remove_member(copy_table& table, std::uint64_t index, member_id removed);

/// Null if the type is not replicated.
[[nodiscard]] const replicated_type* find_copies(const copy_table& table,
                                                 const std::string& type) noexcept;
[[nodiscard]] const store_row* find_store(const replicated_type& type, store_id id) noexcept;
/// Null if the member has no open store.
[[nodiscard]] const store_row* store_of(const replicated_type& type, member_id member) noexcept;
[[nodiscard]] bool is_in_sync(const copy_row& row, store_id id) noexcept;
/// Whether a member can become the owner of a shard without a loss of events.
[[nodiscard]] bool may_own(const replicated_type& type, std::uint32_t shard,
                           member_id member) noexcept;
/// The shards that have a set, but none of whose in-sync stores is present.
[[nodiscard]] std::vector<std::uint32_t> shards_without_store(const replicated_type& type);
/// Whether the copies of a type, if it has any, would still belong to their shards.
[[nodiscard]] bool keeps_copies(const copy_table& table, const use_shards& used) noexcept;

/// Whether a snapshot can be used.
[[nodiscard]] bool is_consistent(const copy_table& copies, const shard_table& shards) noexcept;

}  // namespace casty::cluster
