/// @file
/// The shard actors of other members, for one shard. Messages wait until a lookup has found them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "sharding/parcel_queue.hpp"
#include "sharding/shard_host.hpp"

namespace casty::sharding {

class shard_peers {
 public:
  explicit shard_peers(shard_host& host) noexcept : host_(host) {}

  void set_address(std::uint64_t member, const std::string& address);
  /// The shard actor of a member, if it is known and no message waits for it.
  [[nodiscard]] const actor_handle* find(std::uint64_t member) const noexcept;
  void send(std::uint64_t member, parcel_ptr parcel);
  /// The result of a lookup. Without an actor, it is repeated.
  void found(std::uint64_t member, const actor_handle& actor);
  /// The ref of a peer has ended. The next message looks it up again. Two members may have the
  /// same ref: a lookup for a member that has restarted finds the actor of its successor.
  void lost(const actor_handle& actor) noexcept;
  void retry_lookups();
  /// The messages that were not sent, because no lookup has found the member.
  [[nodiscard]] parcel_queue take_waiting(std::uint64_t member) {
    return std::exchange(peers_[member].waiting, {});
  }
  void member_removed(std::uint64_t member);
  void clear();

 private:
  struct peer {
    std::string address = {};
    actor_handle actor = {};
    bool is_looking = false;
    bool is_lookup_stale = false;  // the address has changed since the lookup began
    parcel_queue waiting = {};
  };

  void look_up(std::uint64_t member, peer& wanted);

  shard_host& host_;
  std::map<std::uint64_t, peer> peers_;
};

}  // namespace casty::sharding
