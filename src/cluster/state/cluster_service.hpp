/// @file
/// The interface between the membership of a node and the features on top of it, such as shards.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "casty/runtime/platform.hpp"
#include "cluster/state/cluster_state.hpp"
#include "cluster/state/service_message.hpp"

namespace casty::cluster {

/// The circumstances under which an incarnation has ended as a member.
struct member_ending {
  bool has_given_up = false;    // its cluster can never have a leader again, or an older one exists
  bool is_terminating = false;  // the node ends, but its actors may still run
  bool was_split = false;       // its cluster has given way to another one with the same id
};

/// A feature on each node. It outlives the incarnations of the node's member.
///
/// @thread  The network's.
class cluster_service {
 public:
  /// Called only while this node is a member. One call may cover several commands, or a snapshot.
  virtual void state_changed(const cluster_state& /*state*/, member_id /*self*/) {}
  /// The end of the member lease. Called after each step of the membership, so it must be cheap.
  virtual void lease_extended(duration /*until*/) {}
  virtual void lease_changed(bool /*is_valid*/) {}
  /// A gossip record of another member has changed. A service ignores the keys of other services.
  ///
  /// @param value  Null: the record was deleted, or has ended with its member.
  virtual void record_changed(member_id /*writer*/, const std::string& /*key*/,
                              const std::string* /*value*/) {}
  /// A service ignores the messages of other services.
  virtual void received(const service_message& /*message*/) {}
  /// This incarnation has ended, perhaps before it was a member. Its open proposals get no result.
  virtual void member_ended(const member_ending& /*ending*/) {}

 protected:
  ~cluster_service() = default;
};

/// The functions of the membership that a service can call.
///
/// @thread  The network's.
class service_host {
 public:
  using result_handler = std::function<void(change_result result)>;

  /// Null while this node is not a member.
  [[nodiscard]] virtual const cluster_state* state() const = 0;
  /// 0 while this node is not a member.
  [[nodiscard]] virtual member_id self() const = 0;
  /// On a client, `self` is the id of its session, and `state` has only the types that it uses.
  [[nodiscard]] virtual bool is_client() const noexcept { return false; }
  /// True if this node will not be a member again.
  [[nodiscard]] virtual bool has_left() const = 0;
  /// All members and clients have the state of this index. It grows without a call of the services.
  [[nodiscard]] virtual std::uint64_t applied_by_all() const = 0;

  /// Proposes a change for this member. The services may be called before this function returns.
  ///
  /// @param on_result  Called once, after `state_changed` has shown the effect, unless this
  ///                   incarnation ends before. The result is `none` until the node has joined.
  virtual void propose(const change& wanted, result_handler on_result) = 0;
  /// Publishes a gossip record of this node, also in later clusters. `std::nullopt` deletes it.
  virtual void write_record(const std::string& key, std::optional<std::string> value) = 0;
  /// Asks all members for a sign of life. The result is `applied` if more than half of them reply
  /// in time, or half of them with the leader.
  virtual void call_roll(result_handler on_result) = 0;
  /// This leaving member does not give up its hand-offs within `span`.
  virtual void delay_leaving(duration span) = 0;
  /// The nodes that called this founder while it formed the cluster.
  [[nodiscard]] virtual std::vector<node_description> callers() const = 0;
  /// Stores the debts of `member_answers` with the agreed log, if that is in `data_dir`.
  virtual void keep_debts(const std::string& /*text*/) {}
  /// The debts that this node has stored last in its present cluster.
  [[nodiscard]] virtual std::string kept_debts() const { return {}; }

 protected:
  ~service_host() = default;
};

}  // namespace casty::cluster
