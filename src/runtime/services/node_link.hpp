/// @file
/// Connects an actor system to other nodes: the functions that a system calls if it is a node
/// itself.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "casty/core/detail/envelope.hpp"
#include "casty/core/duration.hpp"

namespace casty {

class clustered_actor_system;

namespace detail {

struct shard_pass;

/// It outlives the actors of its system.
class node_link {
 public:
  /// Lets other nodes find the actor by its path. `protocol` is the identity of its type.
  virtual void publish(const actor_handle& actor, const void* protocol) = 0;
  /// An actor of this system watches `actor`, which may be the proxy of a remote actor.
  virtual void watched(const actor_handle& actor) = 0;
  /// True if `actor` is a proxy, and a large reply to its node should wait. `retry` is then called
  /// once, on any thread, when the queue has drained or the node is lost.
  [[nodiscard]] virtual bool is_congested(const actor_handle& actor,
                                          std::function<void()> retry) = 0;
  /// Called when all actors have stopped, or have not stopped in time.
  virtual void system_terminated() = 0;
  /// True if `actor` is a proxy, and the replies of its node arrive more slowly than asks leave.
  [[nodiscard]] virtual bool is_behind(const actor_handle& actor) = 0;

  /// Waits for the jobs that the node has reserved, and takes no others. False if the node has no
  /// distributed data. Otherwise its handlers must finish while it is a member.
  std::function<bool(duration timeout)> finish_jobs;
  /// Whether the node is a member that uses shards. Empty for a client, whose `leave_cluster` waits
  /// for its tells.
  std::function<bool()> has_shards;
  /// Gives the pass to all shards.
  std::function<void(std::shared_ptr<shard_pass> pass)> pass_shards;
  /// Ends the membership of the node while its actors still run. Empty if it has no cluster.
  std::function<void()> leave_cluster;
  /// Set by `leave_cluster`: data in memory ends with this node, although other nodes stay.
  bool has_lost_copies = false;
  /// See `clustered_actor_system::started`.
  std::function<void()> program_started = [this] { ++start_declarations; };
  /// Counts the calls of `program_started`.
  std::atomic<std::uint64_t> start_declarations = 0;
  /// From this time on, `is_behind` is false for all nodes; 0 before the first flood.
  /// See `node::note_slow_refusal`.
  std::atomic<std::int64_t> behind_until_ns = 0;
  /// The system that actors see; null if there is none.
  clustered_actor_system* facade = nullptr;

 protected:
  ~node_link() = default;
};

}  // namespace detail

}  // namespace casty
