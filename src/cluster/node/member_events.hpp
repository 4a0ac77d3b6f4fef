/// @file
/// Publishes the events about members: to the log, to the event stream, and to subscribers that
/// begin with the current state.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "casty/cluster/detail/member_change.hpp"
#include "casty/runtime/system.hpp"
#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

/// @thread  The network's, except where noted.
class member_events {
 public:
  struct subscription {
    event_stream::subscription number = 0;
    std::uint64_t token = 0;  // for `begin`
  };

  explicit member_events(actor_system& system, bool logs = true) noexcept
      : system_(system), logs_(logs) {}

  /// The subscriber receives nothing before `begin`.
  ///
  /// @param actor  If not null, the subscription ends with it.
  /// @thread       Any.
  [[nodiscard]] subscription subscribe(detail::member_subscriber subscriber,
                                       const detail::actor_handle& actor);
  /// Passes the state to one subscriber, which then receives all later events.
  ///
  /// @param state  The events that lead to the state after the last `publish`.
  void begin(std::uint64_t token, const std::vector<cluster_event>& state);

  void publish(const member_event& event);
  void publish_removal(const std::string& reason);

 private:
  actor_system& system_;
  bool logs_;
  std::atomic<std::uint64_t> last_token_ = 0;
};

}  // namespace casty::cluster
