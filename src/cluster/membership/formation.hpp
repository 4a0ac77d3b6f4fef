/// @file
/// Forms one cluster from nodes that start in any order: all founders must agree on it.
///
/// No timeout ever forms a cluster, so a partition cannot lead to two.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// The settings of a new cluster. All but the epoch base are those of the first founder.
struct formation_settings {
  /// Follows from the time at which the node has started. The cluster uses the greatest one,
  /// because a founder may already have been a member of an earlier cluster.
  std::uint64_t epoch_base = 0;
  cluster_timing timing = {};
  std::uint32_t required_quorum = 0;
};

/// A node without a cluster sends this to each founder every 100 ms.
struct formation_message {
  node_description node = {};
  std::vector<std::string> seed_nodes = {};  // its list
  formation_settings settings = {};
  bool has_stored_log = false;
  std::vector<node_incarnation> confirmed = {};  // by address
  // Founders without which an operator forms the cluster. All other founders leave them out, too.
  std::vector<std::string> excluded = {};
};

/// All times are from one clock.
class formation {
 public:
  /// @param own           The message of this node to the others. It has confirmed nothing yet.
  /// @param founders_min  No cluster forms with fewer. For a DNS name, which may resolve to only
  ///                      some of the nodes.
  /// @param is_local      All nodes of the cluster run on this machine.
  formation(formation_message own, std::uint32_t founders_min, duration now, bool is_local = false);

  /// The addresses in `seed_nodes` of this node, in `seed_nodes` of the nodes at these addresses,
  /// and so on. An empty list stands for the node itself. Founders that one of these nodes excludes
  /// are left out.
  [[nodiscard]] std::vector<std::string> founders() const;
  [[nodiscard]] const formation_message& own() const noexcept { return own_; }

  /// @returns  True if the sender needs a reply, because no list that this node knows contains it.
  ///           Without a reply, only founders get the message of this node.
  bool receive(duration now, const formation_message& received);
  /// A later incarnation of a founder invalidates the messages of its earlier ones.
  void incarnation_met(const node_incarnation& peer);
  /// A node with a cluster has replied. This node then joins that cluster, and does not form
  /// another one.
  void cluster_met(duration now) noexcept { cluster_met_at_ = now; }

  /// Confirms the founders, if the conditions hold.
  ///
  /// @returns  The state of the new cluster, once all founders have confirmed the same.
  [[nodiscard]] std::optional<first_state> update(duration now);
  /// The state on which this founder has agreed. Another founder may have started it already.
  [[nodiscard]] const std::optional<first_state>& confirmed() const noexcept { return confirmed_; }
  /// The start of this node, or the last message with a new incarnation or confirmation.
  [[nodiscard]] duration changed_at() const noexcept { return changed_at_; }
  /// Founders without a recent message, for the log.
  [[nodiscard]] std::vector<std::string> missing(duration now) const;
  /// The nodes with a recent message that are on no list. They are about to join.
  [[nodiscard]] std::vector<node_description> callers() const;
  /// Nodes that it remembers, for tests.
  [[nodiscard]] std::size_t known_nodes() const noexcept { return incarnations_.size(); }

 private:
  struct received_message {
    formation_message message;
    duration received_at;
  };

  [[nodiscard]] std::set<std::string> listed() const;  // also excluded ones
  [[nodiscard]] const formation_message* find(const std::string& founder) const noexcept;
  [[nodiscard]] bool is_current(duration now, const std::string& founder) const noexcept;
  void forget_others(duration now);
  [[nodiscard]] duration listening_time(std::size_t founders) const noexcept;
  void confirm(duration now);
  [[nodiscard]] bool have_all_confirmed() const noexcept;

  formation_message own_;
  std::uint32_t founders_min_;
  duration started_at_;
  duration changed_at_;
  bool is_local_;
  std::map<std::string, received_message> received_;
  std::map<std::string, std::uint64_t> incarnations_;  // the newest incarnation of each address
  std::optional<duration> cluster_met_at_;
  std::optional<first_state> confirmed_;
};

}  // namespace casty::cluster
