/// @file
/// A request that is sent again until it has a reply, without its type.
#pragma once

#include <memory>
#include <string>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::sharding {
class send_order;
}  // namespace casty::sharding

namespace casty::detail {

/// Long enough for a failover.
inline constexpr duration default_request_deadline = duration::seconds(15);

/// A request with its asker.
class repeated_request {
 public:
  explicit repeated_request(duration time) noexcept : deadline(time) {}
  repeated_request(const repeated_request&) = delete;
  repeated_request& operator=(const repeated_request&) = delete;
  virtual ~repeated_request();

  [[nodiscard]] virtual const std::string& entity() const noexcept = 0;
  /// Returns a copy to be sent. Its reply goes to the asker, and then the shard actor receives the
  /// end of the attempt. The caller manages the timeout of its `ask`.
  ///
  /// @thread  The one of the shard actor.
  [[nodiscard]] virtual parcel_ptr attempt(const actor_handle& shard,
                                           const shard_header& header) = 0;
  /// Of the caller.
  [[nodiscard]] virtual const ask_state* ask() const noexcept = 0;
  virtual void fail(errc failure) = 0;
  /// Replaces the default deadline if the caller has chosen a longer timeout with `within`, which
  /// runs after the request was sent. Returns the added time.
  [[nodiscard]] duration extend_deadline() noexcept;

  duration deadline;  // from the start of the request
  sender_kind sender = sender_kind::unknown;
  bool avoids_backlog = false;  // it fails at once while the queue of its sender stands
  bool is_urgent = false;
  bool replaces_plain_ask = false;  // so later tells must not overtake it
  request_key key = {};
  sharding::send_order* ordered_by = nullptr;  // until its first attempt

 protected:
  /// Sends the tells that have to precede this request.
  void begin_attempt();
};

/// Passes a request to the shard actor of its entity on this node.
void start_request(const actor_handle& shard, std::unique_ptr<repeated_request> request);

}  // namespace casty::detail
