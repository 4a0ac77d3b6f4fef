/// @file
/// The interface between the replicator of a type and the cluster: the agreed stores and in-sync
/// sets, and changes of them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"
#include "cluster/services/forget_advice.hpp"
#include "cluster/services/store_record.hpp"
#include "cluster/state/copy_table.hpp"

namespace casty::cluster {

struct shard_copies {
  std::uint64_t epoch = 0;  // as in the shard table
  member_id owner = 0;
  copy_row copies = {};

  friend bool operator==(const shard_copies&, const shard_copies&) = default;
};

/// The part of the cluster state that is about one replicated type.
struct copy_view {
  std::uint64_t cluster_id = 0;
  member_id self = 0;  // 0: this node is not a member, and the other fields are empty
  /// `epoch_base` + the index of the last change of the stores or sets.
  std::uint64_t version = 0;
  replication_rules rules = {};
  /// A replica that is behind the primary for this time leaves the in-sync set.
  duration lag_max = {};
  std::vector<store_row> stores = {};
  std::vector<member_id> leaving = {};
  std::map<member_id, std::string> users = {};  // of the type, with their addresses
  /// Members that are up, use the type and could host it, but have no open store.
  std::uint32_t users_without_store = 0;
  /// Members that could host the type, whether they use it or not.
  std::uint32_t possible_hosts = 0;
  /// Empty while the cluster has no stores of the type, or defines it differently.
  std::vector<shard_copies> shards = {};
  /// The log index at which the view was made. Another index alone causes no new view.
  std::uint64_t index = 0;
  /// The agreed log is in a service that may go back to a backup while no node runs.
  bool may_be_restored = false;

  // The rest is not agreed. It comes from gossip, and may be older or newer than the other fields.

  std::map<member_id, std::shared_ptr<const store_record>> records = {};
  std::vector<awaited_node> awaited = {};
  std::vector<std::string> members = {};  // their addresses
  std::vector<operator_order> orders = {};
  std::uint32_t splits = 0;  // how often this node has given up a second cluster with the same id
  std::optional<outside_list> outside = outside_list();  // empty while it is read

  friend bool operator==(const copy_view&, const copy_view&) = default;
};

/// @thread  The network's.
class copy_observer {
 public:
  virtual ~copy_observer() = default;
  virtual void view_changed(std::shared_ptr<const copy_view> view) = 0;
  /// Comes after the view that shows the effect. Never comes if this member ends first.
  virtual void proposal_ended(std::uint64_t token) = 0;
  /// An operator requests a backup of this node's store. `done` takes the reason of a failure, or
  /// an empty text, from any thread.
  virtual void backup(const std::string& path, std::function<void(std::string)> done) = 0;
};

/// The state of a shard on its owner, for operators.
struct shard_report {
  std::uint32_t shard = 0;
  std::string waits_for = {};  // empty: the shard serves
  bool needs_recover = false;  // only the return of a store, or `recover`, ends the wait
  std::map<store_id, std::uint64_t> lag = {};  // indexes that copies are known to lack
  forget_advice advice = {};

  friend bool operator==(const shard_report&, const shard_report&) = default;
};
struct copy_report {
  std::string store_problem = {};         // why this node's store is closed
  std::vector<shard_report> shards = {};  // only those that wait, or have a copy that lags
  std::uint64_t copied = 0;  // grows while the transfer to a copy that catches up advances
  // Of this node's store.
  std::uint32_t damaged_copies = 0;
  std::uint64_t repaired_copies = 0;
  std::uint64_t unchecked_minutes = 0;

  friend bool operator==(const copy_report&, const copy_report&) = default;
};

struct own_store {
  store_id id = 0;
  bool is_durable = false;
  replication_rules rules = {};
};

/// @thread  Any.
class copy_directory {
 public:
  /// This node uses a replicated type from now on. Comes after `shard_directory::open`.
  virtual void open(const std::string& type, const std::string& role,
                    std::shared_ptr<copy_observer> observer) = 0;
  /// The store stays open until `close_store`, also when this node becomes a member again. A
  /// further call changes its rules.
  virtual void open_store(const std::string& type, const own_store& store) = 0;
  virtual void close_store(const std::string& type) = 0;
  virtual void propose(const std::string& type, std::uint64_t token,
                       std::vector<in_sync_change> changes) = 0;
  /// Accepts the loss of shards, as an operator does.
  virtual void recover(const std::string& type, std::vector<recovered_shard> shards) = 0;
  /// A node that can host the type calls it right after `open`, and after each change.
  virtual void publish(const std::string& type, store_record own) = 0;
  /// In place of `open`: this node has data of the type that it cannot bring. The type does not
  /// begin empty on other nodes, also after this node has gone.
  virtual void refuse(const std::string& type) = 0;
  [[nodiscard]] virtual bool has_refused() const noexcept = 0;
  /// Without effect unless the agreed log is in PostgreSQL or etcd.
  virtual void keep_outside(const std::string& type, outside_list list) = 0;
  virtual void report(const std::string& type, copy_report current) = 0;
  /// The last view that the observer has received; null if there is none.
  [[nodiscard]] virtual std::shared_ptr<const copy_view> view_of(const std::string& type) = 0;

 protected:
  ~copy_directory() = default;
};

}  // namespace casty::cluster
