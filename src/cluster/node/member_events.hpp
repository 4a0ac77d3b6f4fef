/// @file
/// Publishes the events about members: to the log, to the event stream, and to subscribers that
/// begin with the current state. Keeps the list of members for other threads.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "casty/cluster/detail/member_change.hpp"
#include "casty/runtime/system.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// @thread  The network's, except where noted.
class member_events {
 public:
  member_events(actor_system& system, net::transport& transport, const service_host& host,
                bool logs) noexcept
      : system_(system), transport_(transport), host_(host), logs_(logs) {}

  /// See `clustered_actor_system::subscribe_members`. The subscriber receives the events that lead
  /// to the current state, and then all later ones.
  ///
  /// @param actor  If not null, the subscription ends with it.
  /// @thread       Any.
  [[nodiscard]] event_stream::subscription subscribe(detail::member_subscriber subscriber,
                                                     const detail::actor_handle& actor);
  /// By the order of their ids; none while this node is not a member, or has no session.
  /// @thread  Any.
  [[nodiscard]] std::vector<cluster_member> members() const;
  [[nodiscard]] bool has_members() const noexcept { return !members_.empty(); }

  /// @param state  Null: this node has no cluster.
  void set_members(const cluster_state* state);
  void publish(const member_event& event);
  void publish_removal(const std::string& reason);

 private:
  void begin(std::uint64_t token);

  actor_system& system_;
  net::transport& transport_;
  const service_host& host_;
  bool logs_;
  std::atomic<std::uint64_t> last_token_ = 0;
  mutable std::mutex mutex_;  // for changes of `members_`, and reads on other threads
  std::vector<cluster_member> members_;
};

}  // namespace casty::cluster
