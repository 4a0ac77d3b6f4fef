/// @file
/// Limits the messages that are on their way to a mailbox with `drop_new` or `drop_oldest`.
///
/// A worker applies the capacity when it reads its inbox. But its thread may be paused or blocked,
/// and nothing can be removed from an inbox. So other threads put such messages into a batch, which
/// stands for them in the inbox, and from which a sender can remove the oldest one. The batches of
/// an actor hold at most its capacity. A sender thus drops only what the mailbox would drop anyway.
///
/// Invariants, under the lock of the actor:
///  1. While `permits` of the cell is `drops_in_transit`, any thread may use its `mailbox_bound`.
///  2. A batch is in the inbox before the lock is released.
///  3. Only the newest batch takes messages. After a sender has pushed any other envelope for the
///     actor, it closes that batch, so that its next message cannot overtake the envelope.
#pragma once

#include <array>
#include <cstdint>

#include <boost/intrusive/list.hpp>

#include "runtime/state/cell.hpp"

namespace casty::detail {

struct mailbox_transit;

/// The payload of the system message `transit`.
struct transit_batch : boost::intrusive::list_base_hook<> {
  explicit transit_batch(const cell* receiver) noexcept : actor(receiver) {}
  transit_batch(const transit_batch&) = delete;
  transit_batch& operator=(const transit_batch&) = delete;
  ~transit_batch();  // remaining messages become dead letters

  const cell* actor;
  mailbox_transit* transit = nullptr;      // while it is in that list
  std::array<envelope_queue, 2> messages;  // ordinary and urgent ones
  // A drain waits for the envelopes that workers have sent. The batch has to count as one if a
  // worker has added to it, even if another thread has pushed it.
  bool is_counted = false;
  bool needs_receipt = false;
};

struct mailbox_transit {
  boost::intrusive::list<transit_batch, boost::intrusive::constant_time_size<false>> batches;
  std::array<std::uint32_t, 2> counts = {};
  bool is_open = false;
};

/// Hands any envelope to the worker of an actor whose mailbox drops messages.
void push_in_transit(envelope* message) noexcept;
/// Restores invariant 3 after an envelope has reached the inbox in another way.
void close_transit(const actor_handle& to) noexcept;
/// Called when the actor takes no more messages. The batches stay in the inbox.
void end_transit(cell* actor) noexcept;
/// Delivers the messages of a batch that a worker has taken from its inbox.
void deliver_batch(worker& worker, transit_batch& batch) noexcept;

}  // namespace casty::detail
