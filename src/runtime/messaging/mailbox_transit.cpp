#include "runtime/messaging/mailbox_transit.hpp"

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <utility>

#include "core/assert.hpp"
#include "core/fork_locks.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"

namespace casty::detail {

namespace {

// A sender may have a stale ref, so the lock cannot belong to the actor.
struct alignas(block_unit) transit_lock {
  std::mutex mutex;
};
constinit std::array<transit_lock, 16> transit_locks;

[[gnu::constructor]] void hold_transits_during_fork() {
  for (transit_lock& each : transit_locks) {
    hold_during_fork(each.mutex);
  }
}

[[nodiscard]] std::mutex& transit_mutex_of(const cell* actor) noexcept {
  const std::size_t number = reinterpret_cast<std::uintptr_t>(actor) / sizeof(cell);
  return transit_locks[number % transit_locks.size()].mutex;
}

// Null if the actor takes no more messages. The caller has the lock.
[[nodiscard]] mailbox_bound* bound_in_transit(const actor_handle& to) noexcept {
  const bool is_open = __atomic_load_n(&to.actor->permits, __ATOMIC_ACQUIRE) == drops_in_transit &&
                       __atomic_load_n(&to.actor->generation, __ATOMIC_ACQUIRE) == to.generation;
  return is_open ? to.actor->rare->bound.get() : nullptr;
}

[[nodiscard]] std::size_t queue_number_of(const envelope* message) noexcept {
  return message->kind == envelope_kind::urgent ? 1 : 0;
}

[[nodiscard]] envelope* take_oldest(mailbox_transit& transit, std::size_t queue) noexcept {
  const auto found = std::ranges::find_if(transit.batches, [queue](const transit_batch& each) {
    return !each.messages[queue].empty();
  });
  CASTY_ASSERT(found != transit.batches.end(), "the batches have the messages that are counted");
  envelope* const oldest = found->messages[queue].pop();
  --transit.counts[queue];
  if (found->messages[0].empty() && found->messages[1].empty() &&
      &*found != &transit.batches.back()) {
    found->transit = nullptr;
    transit.batches.erase(found);
  }
  return oldest;
}

void count_for_drain(transit_batch& batch, const worker_inbox& to) noexcept {
  worker* const sender = worker::current();
  if (!batch.is_counted && sender != nullptr && &sender->system == load(to.system)) {
    ++sender->exchanged.sent;
    batch.is_counted = true;
    batch.needs_receipt = true;
  }
}

// The steps that follow the release of the lock, because they may call code of the program.
struct transit_result {
  envelope* plain = nullptr;    // it has to go into the inbox by itself
  envelope* dropped = nullptr;  // the new message, or the oldest one
  envelope* carrier = nullptr;  // of a new batch
  worker_inbox* to = nullptr;
  bool is_taken = false;
};

[[nodiscard]] transit_result add_to_batch(envelope* message) noexcept {
  const actor_handle receiver{message->actor, message->generation, 0};
  const std::lock_guard lock(transit_mutex_of(receiver.actor));
  mailbox_bound* const bound = bound_in_transit(receiver);
  if (bound == nullptr || !counts_towards_capacity(message, bound->exempt)) {
    return {.plain = message};
  }
  const send_guard begun(receiver.actor);
  transit_result result{.to = begun.to()};
  if (result.to == current_inbox) {  // the actor migrates to this worker
    return {.plain = message};
  }
  mailbox_transit& transit = bound->transit;
  const std::size_t queue = queue_number_of(message);
  if (transit.counts[queue] == bound->capacity) {
    if (bound->overflow == overflow::drop_new) {
      return {.dropped = message};
    }
    result.dropped = take_oldest(transit, queue);
  }
  if (!std::exchange(transit.is_open, true)) {
    result.carrier =
        make_system_message<transit_batch>(system_message::transit, receiver, receiver.actor);
    transit.batches.push_back(payload_of<transit_batch>(result.carrier));
    transit.batches.back().transit = &transit;
    const worker* const sender = worker::current();
    transit.batches.back().is_counted =
        sender != nullptr && &sender->system == load(result.to->system);
    result.is_taken = push_to(*result.to, result.carrier);
  }
  transit_batch& batch = transit.batches.back();
  count_for_drain(batch, *result.to);
  message->flags &= travelling_flags;
  batch.messages[queue].push(message);
  ++transit.counts[queue];
  return result;
}

// Returns the urgent messages first. Afterwards, no sender reaches the batch.
[[nodiscard]] envelope_queue take_batch(transit_batch& batch) noexcept {
  const std::lock_guard lock(transit_mutex_of(batch.actor));
  if (mailbox_transit* const transit = std::exchange(batch.transit, nullptr)) {
    for (std::size_t queue = 0; queue < batch.messages.size(); ++queue) {
      transit->counts[queue] -= static_cast<std::uint32_t>(batch.messages[queue].size());
    }
    transit->is_open = transit->is_open && &batch != &transit->batches.back();
    transit->batches.erase(transit->batches.iterator_to(batch));
  }
  batch.actor = nullptr;
  batch.messages[1].append(batch.messages[0]);
  return std::exchange(batch.messages[1], {});
}

}  // namespace

// Its inbox is closed.
transit_batch::~transit_batch() {
  if (actor != nullptr) {
    worker_inbox& home = *home_of(actor);
    for (envelope_queue lost = take_batch(*this); !lost.empty();) {
      undeliverable(home, nullptr, lost.pop());
    }
  }
}

void push_in_transit(envelope* message) noexcept {
  const actor_handle receiver{message->actor, message->generation, 0};
  const transit_result result = add_to_batch(message);
  if (result.plain != nullptr) {
    push_without_limit(result.plain);
    close_transit(receiver);
  }
  if (result.carrier != nullptr) {
    end_send(*result.to, result.carrier, result.is_taken);
  }
  if (result.dropped != nullptr) {
    overflow_to_dead_letters(result.dropped);
  }
}

void close_transit(const actor_handle& to) noexcept {
  const std::lock_guard lock(transit_mutex_of(to.actor));
  if (mailbox_bound* const bound = bound_in_transit(to)) {
    bound->transit.is_open = false;
  }
}

void end_transit(cell* actor) noexcept {
  const std::lock_guard lock(transit_mutex_of(actor));
  store(actor->permits, 0U);
  actor->rare->bound->transit.batches.clear_and_dispose(
      [](transit_batch* each) { each->transit = nullptr; });
}

void deliver_batch(worker& worker, transit_batch& batch) noexcept {
  envelope_queue messages = take_batch(batch);
  worker.exchanged.received += batch.needs_receipt ? 1 : 0;
  while (!messages.empty()) {
    worker.deliver(messages.pop());
  }
}

}  // namespace casty::detail
