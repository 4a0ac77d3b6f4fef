#include "runtime/messaging/send_receipts.hpp"

#include <atomic>

#include "casty/core/reply_to.hpp"
#include "casty/runtime/ask.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_deadlines.hpp"
#include "runtime/messaging/blocked_sends.hpp"
#include "runtime/messaging/permit_counters.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

namespace {

// The ask of a send ends with an error code also if it succeeds, because a value for a sender that
// no longer waits would become a dead letter. This code never leaves the process.
struct accepted {};
constexpr auto accepted_code = static_cast<errc>(UINT8_MAX);

}  // namespace

bool send_receipt::is_cancelled() const noexcept {
  return __atomic_load_n(&ask_->has_replier, __ATOMIC_ACQUIRE) != 0;
}

bool send_receipt::has_expired() const noexcept {
  return has_time_limit_ && deadline_of(ask_).is_expired();
}

bool send_receipt::claim() noexcept {
  if (ask_ != nullptr &&
      __atomic_exchange_n(&ask_->has_replier, std::uint8_t{1}, __ATOMIC_ACQ_REL) != 0) {
    drop_reference(std::exchange(ask_, nullptr));
  }
  return ask_ != nullptr;
}

void send_receipt::reply(errc failure) noexcept {
  send_reply(std::exchange(ask_, nullptr), failure == errc{} ? accepted_code : failure);
}

void send_receipt::end(errc failure) noexcept {
  if (claim()) {
    reply(failure);
  }
}

const reply_operations& receipt_operations() noexcept { return reply_operations_of<accepted>; }

errc outcome_of_send(errc code) noexcept { return code == accepted_code ? errc{} : code; }

void make_relay(const actor_handle& actor) noexcept {
  if (const std::uint32_t number = counter_number_of(actor.actor);
      number != 0 && has_counter(actor, number)) {
    counter_at(number).is_relay.store(true, std::memory_order_relaxed);
  }
}

bool is_relay(const actor_handle& actor) noexcept {
  const std::uint32_t number = counter_number_of(actor.actor);
  return number != 0 && counter_at(number).is_relay.load(std::memory_order_relaxed) &&
         has_counter(actor, number);
}

send_receipt take_receipt(const void* payload) noexcept {
  const rare_data* const rare = worker::current()->running->rare;
  if (rare == nullptr || rare->receipts == nullptr) {
    return {};
  }
  auto found = rare->receipts->open.extract(payload);
  return found.empty() ? send_receipt() : std::move(found.mapped());
}

// The decoding of a message may send others, for example to the watcher of its refs.
void send_with_receipt(send_receipt receipt, const actor_handle& to, send_target target,
                       const std::function<void()>& tell) {
  envelope_queue held;
  {
    send_watch watch(send_watch::effect::holds);
    tell();
    watch.move_before(held);
  }
  while (!held.empty()) {
    envelope* const message = held.pop();
    if (message->actor == to.actor && receipt.ask() != nullptr) {
      return_permit(message);
      post_send(message, std::exchange(receipt, {}), target);
    } else {
      post(message);
    }
  }
}

void forward_to_shard(const void* payload, const actor_handle& shard, void* argument,
                      void (*tell)(void* argument)) {
  if (send_receipt receipt = take_receipt(payload); receipt.ask() != nullptr) {
    send_with_receipt(std::move(receipt), shard, send_target::shard, [&] { tell(argument); });
  } else {
    tell(argument);
  }
}

}  // namespace casty::detail
