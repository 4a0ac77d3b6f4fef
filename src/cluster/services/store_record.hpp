/// @file
/// The records that members publish about their stores, and the orders of operators.
///
/// They are values of gossip records, and not a part of the agreed log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/state/copy_table.hpp"

namespace casty::cluster {

/// No store has this id. While a drop erases a type, `store_list::added` of its stores contains it.
/// The shards wait for each listed store, so no node serves a type that is partly erased.
inline constexpr store_id unfinished_drop = 2;

/// A bit for each shard.
using shard_bits = std::vector<std::uint8_t>;

inline void set_shard_bit(shard_bits& bits, std::uint32_t shard) {
  bits.resize(std::max<std::size_t>(bits.size(), shard / 8 + 1));
  bits[shard / 8] = static_cast<std::uint8_t>(bits[shard / 8] | (1U << (shard % 8)));
}

[[nodiscard]] inline bool has_shard_bit(const shard_bits& bits, std::uint32_t shard) noexcept {
  return shard / 8 < bits.size() && (bits[shard / 8] & (1U << (shard % 8))) != 0;
}

/// Stored data contains these numbers. Of two concurrent changes, the greater one wins.
enum class host_status : std::uint8_t {
  retired = 0,      // it was drained or forgotten, or its file has moved to another address
  listed = 1,       // it may not enter an in-sync set, because other lists may lack it
  left = 2,         // an established host that leaves, or has left, in order
  established = 3,  // also after it has failed
};

struct listed_host {
  std::string address = {};
  std::vector<store_id> stores = {};  // that were last seen there
  host_status status = host_status::listed;
  std::uint64_t step = 0;  // counts the changes of the status

  friend bool operator==(const listed_host&, const listed_host&) = default;
};

/// The nodes that have, or may get, copies of a type. Each store keeps it with its `store_list`.
struct host_list {
  std::vector<listed_host> hosts = {};  // in the order of their addresses
  /// Counts the changes of the floor, which is 2 while this is odd.
  std::uint64_t floor_step = 0;
  /// Each acknowledged record is on two of these hosts, and each later one will be.
  bool is_doubled = false;

  [[nodiscard]] bool has_floor() const noexcept { return floor_step % 2 == 1; }
  friend bool operator==(const host_list&, const host_list&) = default;
};

/// The list that PostgreSQL or etcd keeps beside the agreed log.
struct outside_list {
  std::uint64_t version = 0;
  std::vector<store_id> stores = {};
  host_list hosts = {};

  friend bool operator==(const outside_list&, const outside_list&) = default;
};

/// Copies that a store has set aside, because the running shards lack their records.
struct side_history {
  std::uint64_t number = 0;  // the epoch in which it parts from the running history
  shard_bits shards = {};
  std::uint64_t records = 0;
  bool stops_shards = false;  // they have begun empty by mistake

  friend bool operator==(const side_history&, const side_history&) = default;
};

/// Of a member that has spawned a replicated type, and can host it.
struct store_record {
  bool is_durable = false;
  store_id store = 0;     // 0: it has not been open yet
  bool is_blank = false;  // it has brought nothing into this cluster
  bool has_failed = false;
  bool is_slow = false;
  host_list list = {};  // as stored
  std::vector<side_history> histories = {};
  bool is_refused = false;  // `spawn` has found the type's events in the file, without replicas
  bool is_damaged = false;  // it stays closed, so it counts as a lost disk
  bool is_warming = false;  // it prepares its indexes: see `replication::warm_up`

  /// It is closed for an error of its disk, so its data may be intact.
  [[nodiscard]] bool may_reopen() const noexcept {
    return has_failed && !is_damaged && !is_refused;
  }
  friend bool operator==(const store_record&, const store_record&) = default;
};

struct operator_order {
  enum class verb : std::uint8_t { forget, keep, discard };

  verb action = verb::forget;
  std::string subject = {};   // an address for `forget`, and otherwise a type
  std::uint64_t history = 0;  // 0: the running one
  std::uint64_t index = 0;    // of the agreed log, when the order was given
  bool expires = false;

  friend bool operator==(const operator_order&, const operator_order&) = default;
};

[[nodiscard]] inline bool is_forgotten(const std::vector<operator_order>& orders,
                                       const std::string& address) noexcept {
  return std::ranges::any_of(orders, [&](const operator_order& each) {
    return each.action == operator_order::verb::forget && each.subject == address;
  });
}

/// A node that may have a store which the cluster lacks.
struct awaited_node {
  std::string address = {};
  std::string reason = {};  // a phrase that follows the address
  bool may_come = true;     // it runs, so its data may be on its way

  friend bool operator==(const awaited_node&, const awaited_node&) = default;
};

}  // namespace casty::cluster
