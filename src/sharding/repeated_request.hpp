/// @file
/// A request that is sent again until it has a reply, without its type.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"
#include "casty/sharding/detail/retry_descriptor.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"
#include "runtime/messaging/reply_shortcut.hpp"
#include "sharding/sealed_message.hpp"

namespace casty::sharding {
struct ordered_entity;
}  // namespace casty::sharding

namespace casty::detail {

struct named_type;

/// A request with its asker. As a shortcut, it passes the reply on, and deletes itself.
class repeated_request final : public reply_shortcut {
 public:
  repeated_request(const retry_descriptor& type, std::string entity, sealed_message request,
                   duration time) noexcept
      : reply_shortcut{&end_with_reply},
        deadline(time),
        is_urgent(type.parcel->plain->is_urgent),
        type_(&type),
        entity_(std::move(entity)),
        request_(std::move(request)),
        caller_(type.parcel->ask_in(payload_address(request_.get()))) {}
  repeated_request(const repeated_request&) = delete;
  repeated_request& operator=(const repeated_request&) = delete;
  ~repeated_request();

  [[nodiscard]] static void* operator new(std::size_t bytes) {
    return allocate_block(static_cast<std::uint32_t>(bytes));
  }
  static void operator delete(void* block, std::size_t bytes) noexcept {
    free_block(block, static_cast<std::uint32_t>(bytes));
  }

  [[nodiscard]] const std::string& entity() const noexcept { return entity_; }
  [[nodiscard]] const retry_descriptor& type() const noexcept { return *type_; }
  [[nodiscard]] bool has_key() const noexcept { return key.schema != 0; }
  /// Returns a copy of the request without a `reply_to`.
  [[nodiscard]] sealed_message copy();
  /// Returns a copy to be sent, with an ask of the shard actor. The caller pipes that ask to the
  /// shard actor, and manages its timeout.
  ///
  /// @thread  The one of the shard actor.
  [[nodiscard]] parcel_ptr attempt(const actor_handle& shard, const shard_header& header);
  /// Moves the request into a plain ask of its caller.
  [[nodiscard]] parcel_ptr take_plain_ask(const shard_header& header);
  /// Of the caller.
  [[nodiscard]] const ask_state* ask() const noexcept { return caller_; }
  /// An estimate of its memory.
  [[nodiscard]] std::size_t bytes() const noexcept;
  /// Moves the reply to an attempt to the caller.
  void pass_reply_on(ask_state* attempt) noexcept;
  /// With the reason of the current `reason_scope`.
  void fail(errc failure, failure_facts facts = {}) const noexcept;
  /// Replaces the default deadline if the caller has chosen a longer timeout with `within`, which
  /// runs after the request was sent. Returns the added time.
  [[nodiscard]] duration extend_deadline() noexcept;

  duration deadline;     // from the start of the request
  duration waited = {};  // in `send_order`; it counts toward the deadline
  sender_kind sender = sender_kind::unknown;
  /// It was sent by name or through a hosted ref, and is not urgent. Later tells wait for it, and
  /// it fails at once while the queue of its sender stands.
  bool is_ordinary = false;
  bool is_urgent;
  bool replaces_plain_ask = false;  // so it waits in a burst
  bool is_overtaken = false;        // by a later message, so it gets no further attempt
  request_key key = {};
  std::uint64_t origin = 0;  // see `local_sender`

  // From its first wait on, it counts toward a limit of its type.
  std::atomic<std::size_t>* counted_in = nullptr;
  std::size_t counted_bytes = 0;

  // For `send_order`. An ordinary request is in a list until it ends.
  repeated_request* next = nullptr;
  repeated_request** link = nullptr;            // the pointer in that list which points to it
  sharding::ordered_entity* ordered = nullptr;  // has the list; null for the unsorted one

 private:
  static void end_with_reply(reply_shortcut* self, ask_state* attempt) noexcept;

  const retry_descriptor* type_;
  std::string entity_;
  sealed_message request_;   // with the `reply_to` of the caller
  const ask_state* caller_;  // null once that `reply_to` is gone
};

/// Sends a request through the shard of its entity on this node.
void start_request(const actor_handle& shard, std::unique_ptr<repeated_request> request,
                   std::uint64_t sender = local_sender());
/// Sends the first attempt within the turn of the caller, and takes the request, if it can: see
/// `direct_requests`.
[[nodiscard]] bool start_directly(const actor_handle& shard,
                                  std::unique_ptr<repeated_request>& request) noexcept;
/// For a request that has found no shard. A client opens the type; a member fails the request.
void start_named_request(system_services* system, const named_type& type,
                         std::unique_ptr<repeated_request> request);

}  // namespace casty::detail
