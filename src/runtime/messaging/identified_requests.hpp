/// @file
/// The envelope that carries a request with its id, or an ask that an entity may skip.
///
/// The carrier of an ask has the kind of its message, so that a bounded mailbox counts it. It has
/// the `carrier_flag`. Other carriers are system messages.
#pragma once

#include <memory>

#include "casty/core/detail/identified_request.hpp"
#include "casty/runtime/events.hpp"
#include "runtime/state/system_message.hpp"

namespace casty::detail {

struct identified_message {
  identified_message(const identified_request& id, envelope* carried) noexcept
      : request(id), message(carried) {}
  identified_message(const identified_message&) = delete;
  identified_message& operator=(const identified_message&) = delete;
  ~identified_message();  // an unused message becomes a dead letter

  identified_request request;
  envelope* message;
  std::shared_ptr<ask_queue> queue;
  bool goes_first = false;
  bool has_begun = false;  // its entity has recovered for it
};

/// Return the envelopes that `post_identified` and `post_ask` send.
[[nodiscard]] envelope* make_request_carrier(const identified_request& request, envelope* message);
[[nodiscard]] envelope* make_ask_carrier(const identified_request& request, envelope* message,
                                         std::shared_ptr<ask_queue> queue);

/// Like `post_identified`, but the request passes the messages that wait in the mailbox.
void post_identified_first(const identified_request& request, envelope* message);

/// Returns the ask in a carrier that the entity has taken. Null if it is skipped, or has failed.
[[nodiscard]] envelope* unwrap_ask(cell* entity, envelope* carrier);
/// Returns the ask in a carrier that becomes a dead letter. Only the carrier tells which `reply_to`
/// of the message belongs to the refused ask, so only here can an overflow count as unapplied.
[[nodiscard]] envelope* unwrap_lost_ask(envelope* carrier, dead_letter_reason reason) noexcept;
/// Skips the late asks at the front of the mailbox, before the entity recovers. True if nothing
/// else has wanted that start.
[[nodiscard]] bool skip_waiting_asks(cell* entity) noexcept;
/// Whether the mailbox begins with the carrier of an ask.
[[nodiscard]] bool is_ask_next(const cell* entity) noexcept;

/// Whether casty itself sends this message again if the entity does not handle it.
using repetition_test = bool (*)(envelope* message) noexcept;
/// For an entity that is far from ready while its shard moves. If it has only messages that their
/// senders retry, including the current one, they fail with `unavailable`, and the result is true.
///
/// @param is_repeated  Null: only requests with an id are returned.
[[nodiscard]] bool return_requests(cell* entity, repetition_test is_repeated = nullptr) noexcept;
/// The same for an entity that must wait for its turn to replay, unless it has begun a command.
void return_requests_for_replay(cell* entity, duration wait) noexcept;
/// Fails an attempt with the cause `long_replay`.
void fail_for_replay(const ask_state* attempt, duration wait) noexcept;
/// Null unless the shard has sent this entity an ask, and the type has `wait_max`.
[[nodiscard]] std::shared_ptr<ask_queue> ask_queue_of(cell* entity) noexcept;

/// Returns the message, and gives its id to the actor. Null if the actor does not remember
/// requests; then the request has failed.
[[nodiscard]] envelope* unwrap_identified(cell* actor, envelope* queued);
/// For a message that the actor handles later: adds the id of the current request to it.
[[nodiscard]] envelope* with_current_id(const cell* actor, envelope* message);

/// In the `request_id` of a message from a topic, which is no request.
inline constexpr std::uint64_t publication_sender = UINT64_MAX;

/// Like `post_past_bound`, but an event-sourced entity can tell that the message is from a topic.
void post_published(envelope* message);

}  // namespace casty::detail
