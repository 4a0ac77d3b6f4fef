/// @file
/// The messages with which nodes form a cluster, join it, and watch each other.
///
/// All are best effort: the transport sends each at most once, and never repeats it after a
/// reconnect. The core repeats what matters.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "cluster/membership/formation.hpp"
#include "cluster/membership/gossip.hpp"
#include "cluster/membership/leader_decisions.hpp"
#include "cluster/state/cluster_state.hpp"
#include "cluster/state/service_message.hpp"

namespace casty::cluster {

/// Sent to the watchers of a member, and to founders that are not members.
struct heartbeat {
  std::uint64_t cluster_id = 0;
  member_id sender = 0;         // 0: it has not applied its admission
  bool is_giving_up = false;    // ready to, see `quorum_loss`
  std::uint64_t last_term = 0;  // of its newest log entry
  std::uint64_t last_index = 0;
  // Log ids of voters that have been replaced. Other members may not know where these voters ran.
  std::vector<std::uint64_t> lost_voters = {};
};
/// The reply of a node without a cluster.
struct newcomer {};
/// The reply of a member of another cluster. With the same id, `founders` has the members instead:
/// see `split_watch`.
struct introduction {
  std::uint64_t cluster_id = 0;
  std::vector<node_incarnation> founders = {};
  bool has_leader = false;
  std::uint32_t take_overs = 0;
};
struct removal_notice {
  std::uint64_t cluster_id = 0;
};

/// Sent to any member, which forwards it to the leader.
struct join_request {
  node_incarnation node = {};
};
/// The leader admits only nodes that it can reach itself.
struct join_check {
  std::uint64_t cluster_id = 0;
};
struct join_reply {
  std::uint64_t cluster_id = 0;
  node_description node = {};
};

/// An operator removes the receiver, on the machine of the sender.
struct leave_request {
  std::uint64_t cluster_id = 0;
};

struct lease_confirmation {
  std::int64_t sent_at = 0;  // from the renewal
  std::uint64_t applied_by_all = 0;
};

/// A watcher asks a helper to contact a silent member. The reply takes the same path back.
struct probe {
  enum class step : std::uint8_t { ask_helper, ask_silent, reply_to_helper, reply_to_watcher };
  step next = step::ask_helper;
  member_id watcher = 0;
  member_id silent = 0;
};

using message_content =
    std::variant<formation_message, heartbeat, newcomer, introduction, removal_notice, join_request,
                 join_check, join_reply, lease_renewal, lease_confirmation, probe, gossip_digest,
                 gossip_versions, gossip_records, leave_request, move_request>;

struct membership_message {
  node_incarnation from = {};
  std::string to = {};               // an address
  std::uint64_t to_incarnation = 0;  // 0: any
  message_content content = {};
};

[[nodiscard]] std::vector<std::byte> encode(const membership_message& message);
/// @throws  `casty::error` with corrupt.
[[nodiscard]] membership_message decode_message(byte_view bytes);

}  // namespace casty::cluster
