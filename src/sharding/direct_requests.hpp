/// @file
/// The requests whose first attempt their callers have sent themselves, to an entity on this node.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "sharding/repeated_request.hpp"

namespace casty::sharding {

/// A direct request has its number, its copy and the ask of its attempt, like any other. But it is
/// not entered in `shard_requests` and `send_order`, and its reply takes a `reply_shortcut`. So the
/// shard actor has no turn for a request that succeeds.
///
/// These two rules keep it equal to the other requests:
///
///  1. It is the only open request of this node to its entity.
///  2. The shard **adopts** all direct requests before each of its events, before the end of an
///     attempt, and before a tell that may have to wait. From then on, they are ordinary ones.
///
/// So no rule for retries, deadlines or order is needed here. A tick is an event, too.
///
/// @thread  The one of the shard actor, or a sender that holds it.
class direct_requests {
 public:
  using adopter =
      std::function<void(std::uint64_t number, std::unique_ptr<detail::repeated_request> request,
                         const detail::ask_state* attempt)>;

  direct_requests() = default;
  direct_requests(const direct_requests&) = delete;
  direct_requests(direct_requests&&) = delete;
  direct_requests& operator=(const direct_requests&) = delete;
  direct_requests& operator=(direct_requests&&) = delete;
  /// The open requests fail with unavailable.
  ~direct_requests();

  [[nodiscard]] bool is_empty() const noexcept { return sent_.empty(); }
  /// Forgets the answered requests. False if one to this entity is open, or too many are.
  [[nodiscard]] bool may_add(const detail::cell* entity) noexcept;
  /// @param attempt  From `open_ask_with_shortcut`, with the request as its shortcut.
  void add(std::uint64_t number, const detail::cell* entity, detail::ask_state* attempt) {
    sent_.push_back({number, entity, attempt});
  }
  /// Passes the open requests on, in the order of their numbers, and forgets the others.
  void hand_over(const adopter& adopt);

 private:
  struct sent_request {
    std::uint64_t number;
    const detail::cell* entity;  // identifies it, because only an event can replace its actor
    detail::ask_state* attempt;
  };

  std::vector<sent_request> sent_;
};

}  // namespace casty::sharding
