/// @file
/// The members of a cluster, and the events about them on the event stream of each node.
///
/// All nodes publish the events of members in the same order. Subscribers run on the network's
/// thread, so they must be quick and must not block: a late heartbeat looks like a dead node.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace casty {

enum class member_status : std::uint8_t {
  joining,  ///< admitted, but it does not know the state of the cluster yet
  up,
  leaving,  ///< it terminates in order
};

/// One incarnation of a node. A node that restarts is a new member.
struct cluster_member {
  std::uint64_t id = 0;      ///< greater than the ids of all earlier members
  std::string address = {};  ///< HOST:PORT
  std::vector<std::string> roles = {};
  std::string version = {};  ///< see `cluster_options::version`
  member_status status = member_status::joining;
  bool is_reachable = true;

  friend bool operator==(const cluster_member&, const cluster_member&) = default;
};

struct member_up {
  cluster_member member;
};
/// A member has begun to leave.
struct member_left {
  cluster_member member;
};
/// The member is gone for good, because it has left or was unreachable for too long.
struct member_removed {
  cluster_member member;
};
/// The other members do not receive its heartbeats.
struct unreachable_member {
  cluster_member member;
};
struct reachable_member {
  cluster_member member;
};
/// Another member leads, and decides about members.
struct leader_changed {
  cluster_member leader;
};

/// This node runs no entities of a type, because another member keeps them in another journal.
struct journal_mismatch {
  std::string type;
  std::string address;  ///< of the other member
};

/// A shard of a replicated type continues with the newest copy that is left, or empty. Acknowledged
/// events may be lost.
struct shard_lost {
  std::string type;
  std::uint32_t shard = 0;
};

/// A node has acknowledged events of a replicated shard that the running shard lacks. It keeps them
/// as a second history, until an operator chooses with `casty cluster recover --keep` or `discard`.
struct shard_forked {
  std::string type;
  std::uint32_t shard = 0;
  std::uint64_t history = 0;  ///< the number of the one that is set aside
};

/// This node has no contact with the leader, and must not act for the cluster any more.
struct lease_lapsed {};
struct lease_renewed {};
/// This node is not a member any more, although it has not left. It joins again by itself.
struct removed_from_cluster {
  std::string reason;
};

}  // namespace casty
