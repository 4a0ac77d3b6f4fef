/// @file
/// Requests that are sent again until they have a reply, and applied once: see
/// `entity_ref::exactly_once`.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"
#include "casty/sharding/detail/shard_host.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

/// A request with its asker.
class repeated_request {
 public:
  explicit repeated_request(duration time) noexcept : deadline(time) {}
  repeated_request(const repeated_request&) = delete;
  repeated_request& operator=(const repeated_request&) = delete;
  virtual ~repeated_request() = default;

  [[nodiscard]] virtual const std::string& entity() const noexcept = 0;
  /// Sends a copy. A reply goes to the asker. The host then reports the end of the attempt.
  virtual void send(shard_host& shard, const shard_header& header, duration timeout) = 0;
  virtual void fail(errc failure) = 0;

  const duration deadline;  // from the start of the request
  sender_kind sender = sender_kind::unknown;
};

/// The requests that this node sends to one shard.
///
/// A request keeps its number while it is repeated, and the entity answers a number that it has
/// applied before with the stored reply. Numbers belong to one membership of this node.
class shard_requests {
 public:
  explicit shard_requests(shard_host& host) noexcept : host_(host) {}

  /// @param epoch  Of the shard; 0: unknown, so the request waits.
  void start(std::unique_ptr<repeated_request> request, std::uint64_t epoch);
  /// @param failure  `errc{}`: the asker has its reply.
  void ended(std::uint64_t number, errc failure);
  void tick(std::uint64_t epoch);
  /// This node is not the same member any more, so it cannot repeat requests that it has sent.
  void end_session();

 private:
  struct open_request {
    std::unique_ptr<repeated_request> request;
    std::uint32_t ticks_left = 0;     // until the deadline
    std::uint32_t ticks_to_wait = 0;  // until the next attempt; 0: one is under way
    std::uint32_t failures = 0;
    std::uint32_t without_reply = 0;  // failures in a row
  };

  void begin_waiting(std::uint64_t epoch);
  void send(std::uint64_t number, const open_request& sent);

  shard_host& host_;
  std::map<std::uint64_t, open_request> open_;  // by number
  std::deque<open_request> waiting_;            // without a number
  std::uint64_t last_number_ = 0;
  bool is_new_session_ = true;
  bool is_ticking_ = false;
};

}  // namespace casty::detail
