/// @file
/// The features that need a level on all members: see cluster/membership/levels.hpp.
#pragma once

#include <cstdint>
#include <string>

namespace casty::cluster {

struct feature {
  std::uint8_t level;
  /// Earlier releases cannot read what it stores. So its first use ends rollbacks: the cluster
  /// agrees on the level, and admits no older node. Otherwise it only needs members that know its
  /// messages.
  bool is_stored;
};

namespace features {

inline constexpr feature clients{7, true};
// Earlier releases look for the events of a descendant in the local journal.
inline constexpr feature replicated_descendants{7, true};
inline constexpr feature stored_messages{7, true};  // reminders, outboxes and erasure
inline constexpr feature data_terms{7, true};       // lifetimes, options of queues, subscriptions
inline constexpr feature part_requests{7, false};   // exports, imports and listings
inline constexpr feature member_answers{7, false};
inline constexpr feature relayed_commands{7, false};
inline constexpr feature callers_keys{8, true};
inline constexpr feature paused_imports{9, false};
inline constexpr feature tasks_with_schemas{10, false};  // `shard_call::task`

}  // namespace features

/// The result of `node_shards::permission_for`.
struct feature_permission {
  enum class state : std::uint8_t {
    allowed,
    waits,    // until `node_shards::require_level` has had its effect
    refused,  // until an operator acts
  };

  state is = state::allowed;
  // Of a refusal.
  std::string member = {};    // the address of an older member, or of one with `level_max`
  std::string obstacle = {};  // the text after "it needs ", with the remedy
};

}  // namespace casty::cluster
