/// @file
/// What the actors and the shards of a system report to its termination.
#pragma once

#include <atomic>
#include <cstdint>

namespace casty::detail {

/// @thread  Any.
struct termination_state {
  /// Some actor has had an exit action or lifecycle hooks, so the order of the stops matters.
  std::atomic<bool> has_stop_hooks = false;
  /// The number of the youngest shard actor whose entities run the program's handlers.
  std::atomic<std::uint64_t> youngest_host = 0;
  /// Some work was not waited for. From then on, each message that a stop drops counts as lost.
  std::atomic<bool> is_cut_short = false;
  std::atomic<std::uint64_t> lost_messages = 0;
  /// Tells have gone to an owner that has never confirmed them. How many it has got is unknown.
  std::atomic<bool> has_unconfirmed_tells = false;
};

/// One request to all shards of a terminating node: each keeps a pointer to it until its present
/// tells have reached their owners, and its entities have handled their present messages.
///
/// @thread  Any.
struct shard_pass {
  /// False if all mailboxes are known to be empty.
  bool waits_for_entities = true;
  /// Since the last pass, this node has sent tells, or an entity has got further messages.
  std::atomic<bool> has_more_work = false;
  /// Since the last pass, messages of other nodes have arrived.
  std::atomic<bool> has_foreign_messages = false;
  /// Nobody waits for the pass any more.
  std::atomic<bool> is_abandoned = false;
};

}  // namespace casty::detail
