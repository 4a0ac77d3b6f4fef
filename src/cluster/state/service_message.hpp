/// @file
/// The messages that a duty of the leader sends to the services of a member.
///
/// They are best effort, like all messages of the membership: a duty repeats what matters.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "cluster/state/shard_table.hpp"

namespace casty::cluster {

/// The request to a member to hand off one of its shards. The change names the new owner.
struct shard_move {
  std::string type = {};
  owner_change wanted = {};

  friend bool operator==(const shard_move&, const shard_move&) = default;
};

/// The leader requests that the receiver hands off these shards. The leader repeats the message
/// until the shards have moved.
struct move_request {
  std::uint64_t cluster_id = 0;
  std::vector<shard_move> moves = {};
};

/// Each alternative has a `cluster_id`, which the membership core sets and checks. It is also an
/// alternative of `message_content`, whose position identifies it on the wire.
using service_message = std::variant<move_request>;

}  // namespace casty::cluster
