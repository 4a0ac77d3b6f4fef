#include "runtime/messaging/borrowing.hpp"

#include <atomic>
#include <cstdint>
#include <utility>

#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/messaging/mailbox_transit.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/messaging/urgent_messages.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// The ordinary worker on whose thread this code runs; null on other threads.
[[nodiscard]] worker* worker_of_thread() noexcept {
  worker* own = worker_in_io;
  if (current_worker != nullptr) {
    own = current_worker->borrower == nullptr ? current_worker : current_worker->borrower;
  }
  return own != nullptr && own->use == worker_use::actors ? own : nullptr;
}

// Asks a worker to run a routing worker. If that worker has ended, the routing thread does it.
class run_request : public worker_call {
 public:
  explicit run_request(worker_inbox& routing) noexcept
      : worker_call{&run_request::arrive}, routing_(&routing) {}
  run_request(const run_request&) = delete;
  run_request& operator=(const run_request&) = delete;
  run_request(run_request&&) = delete;
  run_request& operator=(run_request&&) = delete;
  ~run_request() {
    if (routing_ != nullptr) {
      routing_->has_asked_borrower.store(false);
      wake_routing_thread(*routing_);
    }
  }

 private:
  static void arrive(worker& /*borrower*/, cell* /*actor*/, worker_call& call) noexcept {
    worker_inbox& routing = *std::exchange(static_cast<run_request&>(call).routing_, nullptr);
    routing.has_asked_borrower.store(false);
    request_routing(routing);
  }

  worker_inbox* routing_;
};

// The replies of a journal then leave on the thread that has the network, and wake no other one.
// False if the routing worker has no usual borrower, or if that one is in a long round.
[[nodiscard]] bool ask_usual_borrower(worker_inbox& routing) noexcept {
  constexpr std::int64_t near_round_ns = 200'000;  // a busy worker keeps its rounds below that
  routing.wakers.fetch_add(1, std::memory_order_seq_cst);
  const system_services* const system = system_of(routing);
  const worker* const borrower = system == nullptr ? nullptr : routing.usual_borrower.load();
  const bool is_near =
      borrower != nullptr && borrower->stats.round_age(system->now().count()) < near_round_ns;
  if (is_near && !routing.has_asked_borrower.exchange(true)) {
    send_to(*borrower->inbox,
            make_system_message<run_request>(system_message::call, actor_handle{}, routing));
  }
  routing.wakers.fetch_sub(1, std::memory_order_release);
  return is_near;
}

}  // namespace

// If a handler blocks this thread before the run, `worker_pool::interrupt_turns` wakes the thread.
void request_routing(worker_inbox& routing) noexcept {
  if (!routing_lock::is_free(routing)) {
    return;
  }
  worker* const own = worker_of_thread();
  if (own == nullptr || &own->system != load(routing.system)) {
    if (!ask_usual_borrower(routing)) {
      wake_routing_thread(routing);
    }
  } else if (!own->owed_routing.add(routing)) {
    wake_routing_thread(routing);
  } else if (current_worker == nullptr) {
    end_send(*own->inbox, nullptr, true);  // ends this thread's wait for the network
  }
}

void wake_routing_thread(worker_inbox& routing) noexcept {
  routing.wakers.fetch_add(1, std::memory_order_seq_cst);
  if (routing_lock::try_take(routing, routing_lock::with_thread)) {
    if (const system_services* const system = system_of(routing)) {
      system->platform.scheduler->wake(routing.number);
    }
  }
  routing.wakers.fetch_sub(1, std::memory_order_release);
}

// The borrower is between two rounds, so it has delivered all that it has taken from its inbox.
bool deliver_to_borrower(worker& routing, envelope* message) noexcept {
  worker& borrower = *routing.borrower;
  if ((message->kind != envelope_kind::message && message->kind != envelope_kind::reply) ||
      __atomic_load_n(&message->actor->owner, __ATOMIC_ACQUIRE) != borrower.inbox ||
      !borrower.inbox->empty()) {
    return false;
  }
  ++routing.exchanged.sent;
  ++borrower.exchanged.received;
  worker::set_current(&borrower);
  borrower.deliver(message);
  worker::set_current(&routing);
  return true;
}

// Messages of the held actor to an actor of this worker may still be in this worker's inbox. The
// same holds for an actor that migrates to this worker. The cell of an actor that has ended may
// belong to another system, so this worker makes that dead letter, after the turn.
void idle_routing_actor::post_through_inbox(worker& sender, envelope* message) noexcept {
  const cell* const receiver = message->actor;
  const bool is_urgent = message->kind == envelope_kind::urgent;
  attach_trace(message);
  if (home_of(receiver) == sender.inbox || load(receiver->generation) != message->generation) {
    const actor_handle to{message->actor, message->generation, 0};
    send_to(*sender.inbox, message);
    if (load(receiver->permits) == drops_in_transit) [[unlikely]] {
      close_transit(to);
    }
    if (is_urgent) {
      sender.end_turn_early();
    }
  } else {
    push_to_other_worker(message);
    if (is_urgent) {
      interrupt_worker_of(receiver);
    }
  }
}

}  // namespace casty::detail
