/// @file
/// `walk_signals`: the way from the shards and entities of a type to its walk.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "casty/actor.hpp"

namespace casty::sharding {

/// The only message of the walk. It looks for its next work, and does one piece of it.
struct walk_step {};

/// A step may take long, so the signals add at most one message to the mailbox of the walk.
///
/// @thread  Any.
class walk_signals {
 public:
  /// Earlier signals are not lost, because the first step looks at all shards.
  void connect(const actor_ref<walk_step>& walk);
  void stop();

  /// False for a type without a walk.
  [[nodiscard]] bool exists() const noexcept { return exists_; }

  /// The shard has come or gone, has a new status, or needs its first default snapshot.
  void wake(std::uint32_t shard);
  /// Lets the walk visit this entity soon. It ignores requests beyond a limit.
  void request(const std::string& id);

  // For the walk.
  /// Returns the shards for which `wake` was called.
  [[nodiscard]] std::set<std::uint32_t> begin_step();
  [[nodiscard]] bool has_requests();
  [[nodiscard]] std::optional<std::string> take_request();

 private:
  void wake();

  std::atomic<bool> exists_ = false;
  std::mutex mutex_;
  std::set<std::uint32_t> changed_;
  std::optional<actor_ref<walk_step>> walk_;
  bool is_woken_ = false;
  std::set<std::string> requests_;
  std::string last_request_;  // the next one is above it, so that each gets its turn
};

}  // namespace casty::sharding
