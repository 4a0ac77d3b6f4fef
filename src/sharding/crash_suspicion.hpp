/// @file
/// Finds the `exactly_once` request that crashes the owners of its shard.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "remote/peer_crashes.hpp"
#include "sharding/repeated_request.hpp"

namespace casty::sharding {

/// The last owners of a shard. An attempt may reach each owner after its start,
/// because it waits for an owner, and former owners forward it.
struct recent_owners {
  void add(const detail::shard_owner& owner);

  std::vector<detail::shard_owner> owners;  // the newest one last
  std::uint64_t current = 0;                // a member; 0: none
  std::uint64_t changes = 0;
};

/// Counts the owners that have crashed while an attempt of one request was open.
///
/// 1. After one crash, the request is retried at the next owner, after a random pause.
/// 2. After two, it is a suspect. If it is this node's only suspect for that crash, it is the
///    culprit. Otherwise the suspects of the node take turns, so that the innocent ones succeed.
/// 3. After three, it is the culprit.
///
/// @thread  The one of the shard actor.
class crash_suspicion {
 public:
  void begin_attempt(const recent_owners& owners) noexcept;
  /// Call it for an attempt that was lost. If an owner has crashed, it logs the request, and
  /// returns true.
  [[nodiscard]] bool count_crash(const recent_owners& owners,
                                 const detail::repeated_request& request, std::string_view type);

  [[nodiscard]] bool is_suspect() const noexcept { return crashes_ >= 2; }
  /// Valid once the other shard actors have had time to count the last crash.
  [[nodiscard]] bool is_culprit() const noexcept;
  /// Fails the request, and logs it.
  void give_up(detail::repeated_request& request, std::string_view type) const;

  /// Whether the request may be sent now. If not, call it again in the next tick.
  [[nodiscard]] bool take_turn(const recent_owners& owners);
  void end_turn() noexcept { turn_.reset(); }

 private:
  std::uint32_t crashes_ = 0;
  std::uint32_t ticks_for_removal_ = 0;
  // Without a random pause, the requests of all nodes that were open in one crash would reach the
  // new owner together, and so be open in the next crash, too.
  std::uint32_t jitter_ticks_ = 0;
  std::uint64_t crashed_member_ = 0;
  // At the start of the last attempt.
  std::uint64_t last_break_ = 0;
  std::uint64_t owner_changes_ = 0;
  std::shared_ptr<remote::peer_crash> last_crash_;
  std::shared_ptr<void> turn_;
};

}  // namespace casty::sharding
