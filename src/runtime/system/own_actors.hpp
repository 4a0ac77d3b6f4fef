/// @file
/// Spawns the actors that casty needs for itself. The configuration does not apply to them: a
/// mailbox that drops their messages, or a restart, would lose state that users cannot restore.
#pragma once

#include <cstdint>
#include <mutex>
#include <string_view>
#include <vector>

#include "casty/core/behavior.hpp"
#include "casty/runtime/options.hpp"

namespace casty::detail {

struct system_services;
struct worker;

/// Threads that several blocking actors share. They start when they are needed, and end with their
/// system.
///
/// @thread  Any.
class thread_pool {
 public:
  explicit thread_pool(std::uint32_t threads_max) noexcept : threads_max_(threads_max) {}

  /// The worker for the next actor, if possible one that is not blocked. Null if the scheduler
  /// does not provide a thread.
  ///
  /// @throws  `casty::error` with unavailable if the pool has no thread, and cannot start one.
  [[nodiscard]] worker* next_worker(system_services& system);

 private:
  std::uint32_t threads_max_;
  std::mutex mutex_;
  std::vector<worker*> workers_;
  std::size_t next_ = 0;
};

/// The worker on which an actor starts: see network_worker.hpp.
enum class own_home : std::uint8_t {
  any,             ///< never a routing thread, so the actor may run handlers of the program
  beside_network,  ///< a routing thread; a child stays with its parent
  of_shard,        ///< for a shard actor
  of_replicated,   ///< like `any`, for an entity of a replicated type
  of_data,         ///< for a data shard: with its parent, unless the node has many workers
};

struct own_options {
  casty::mailbox mailbox = {};
  /// So many messages at the front of the protocol are accepted by a full mailbox.
  std::uint16_t exempt_messages = 0;
  casty::dispatcher dispatcher = dispatcher::shared;
  /// Only for a child. Replaces `dispatcher`.
  thread_pool* pool = nullptr;
  own_home home = own_home::any;
};

/// Like `spawn_top`.
[[nodiscard]] actor_handle spawn_own(system_services* system, behavior_base&& first,
                                     std::string_view name = {}, const own_options& options = {});
/// Like `spawn_child`.
[[nodiscard]] actor_handle spawn_own_child(cell* parent, behavior_base&& first,
                                           std::string_view name = {},
                                           const own_options& options = {});

}  // namespace casty::detail
