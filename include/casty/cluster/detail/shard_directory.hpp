/// @file
/// The interface between shard actors and the cluster: the agreed owners, and changes of them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/cluster/shard_strategy.hpp"

namespace casty {

class clustered_actor_system;

namespace cluster {
struct node_services;
}  // namespace cluster

namespace detail {

struct shard_pass;

struct system_services;

/// The owner of a shard, as the cluster has agreed.
struct shard_owner {
  std::uint64_t epoch = 0;   // of the last owner; 0: the shard never had one
  std::uint64_t member = 0;  // 0: none
  std::string address = {};  // of the member
  /// The shard is replicated, and has no in-sync set yet. Its copies may have greater epochs.
  bool is_tentative = false;
};

/// The numbers of all members and clients, in ascending order. Later ones have greater numbers.
using member_list = std::shared_ptr<const std::vector<std::uint64_t>>;

/// Receives the decisions about one type. All numbers name members.
///
/// @thread  The network's.
class shard_observer {
 public:
  virtual ~shard_observer() = default;
  /// The identity of the protocol of the entities.
  [[nodiscard]] virtual const void* protocol() const noexcept = 0;
  /// This node has become a member, or none (0). It owns no shards at this moment.
  virtual void self_changed(std::uint64_t self) = 0;
  virtual void lease_changed(bool is_valid) = 0;
  virtual void owner_changed(std::uint32_t shard, const shard_owner& owner) = 0;
  /// Comes before the other consequences of the same change.
  virtual void members_changed(const member_list& members) = 0;
  virtual void member_removed(std::uint64_t member) = 0;
  /// The leader requests a hand-off. It may repeat the request.
  virtual void move_requested(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) = 0;
  /// A `release` had no effect: the new owner cannot own the shard, or the epoch has changed.
  virtual void release_refused(std::uint32_t shard, std::uint64_t epoch) = 0;
  /// The reason why entities of the type may not reply; empty: none is known.
  virtual void obstacle_changed(const std::string& /*obstacle*/) {}
  /// The node begins to leave, so its messages must not wait for its open asks.
  virtual void node_terminates() {}
  /// The node finishes its work before it leaves: see `shard_pass`.
  ///
  /// @param has_successor  Another member can take the shards.
  virtual void finish(const std::shared_ptr<shard_pass>& /*pass*/, bool /*has_successor*/) {}
  /// Keeps copies of `hold` until the earlier messages of this node have reached their owners.
  virtual void flush(const std::shared_ptr<void>& /*hold*/) {}
};

struct shard_type_options {
  std::string name = {};
  std::uint32_t num_shards = 0;
  std::string protocol = {};
  std::string role = {};  // only members with this role own shards; empty: all
  shard_strategy strategy = {};
  std::vector<std::string> pinned_to = {};
  bool checks_journal = false;  // this node owns shards only after `node_shards::host`
  bool is_replicated = false;   // this node owns shards only after it has opened a store
};

/// @thread  Any.
class shard_directory {
 public:
  /// This node uses a type from now on.
  ///
  /// @throws  `casty::error` with bad_argument if other members use it with another definition.
  virtual void open(const shard_type_options& type, std::shared_ptr<shard_observer> observer) = 0;
  /// Null if this node does not use the type.
  [[nodiscard]] virtual std::shared_ptr<shard_observer> find(std::string_view type) = 0;
  /// Hands off a shard of this node. The command is repeated until it is applied or refused.
  virtual void release(const std::string& type, std::uint32_t shard, std::uint64_t epoch,
                       std::uint64_t to) = 0;
  /// False if the member was removed, as far as this node knows.
  [[nodiscard]] virtual bool is_member(std::uint64_t member) = 0;
  /// Whether this node may serve its shards now.
  [[nodiscard]] virtual bool has_lease() const noexcept = 0;

 protected:
  ~shard_directory() = default;
};

/// A node that has only done remoting becomes a cluster of one.
[[nodiscard]] shard_directory& shards_of(clustered_actor_system& node);
[[nodiscard]] const cluster::node_services& cluster_services_of(clustered_actor_system& node);
/// For the node that has received a message. The node stays as it is.
[[nodiscard]] shard_directory& shards_of(system_services* system);

}  // namespace detail

}  // namespace casty
