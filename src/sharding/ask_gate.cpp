#include "sharding/ask_gate.hpp"

#include <cstdint>

#include "runtime/messaging/ask_queue.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/scheduler/network_worker.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

namespace {

// A round takes about a millisecond at most, which is precise enough for the admission. A reading
// of the clock takes as long as a message.
[[nodiscard]] duration start_of_round() noexcept {
  return duration::nanoseconds(detail::worker::current()->now);
}

}  // namespace

// An urgent ask overtakes the mailbox, and an `ask_queue` relies on the order of its asks.
bool ask_gate::is_limited(bool is_urgent) const noexcept {
  return host_->limits().chosen().wait_max != duration() && !is_urgent;
}

std::optional<overload_cause> ask_gate::refusal(const actor_handle* running,
                                                const counted_asks& asks, duration now) const {
  const type_limits& limits = host_->limits();
  const auto* const home =
      running == nullptr ? expected_home_of_entity(host_->self().actor) : home_of(running->actor);
  // The worker that runs this code is not blocked. The cell of an entity that has just ended may
  // belong to another system already.
  const detail::worker& own = *detail::worker::current();
  const bool may_be_blocked = home != own.inbox && system_of(*home) == &own.system;
  const std::uint64_t ahead = asks == nullptr ? 0 : asks->waiting();
  const owner_delays delays{.block = duration::nanoseconds(
                                may_be_blocked ? home->owner->stats.round_age(now.count()) : 0),
                            .mailbox = asks == nullptr ? duration() : asks->expected_wait(now),
                            .other_work = limits.workers()->work_before(ahead, now),
                            .place = residency_->wait_for_place(),
                            .needs_start = running == nullptr};
  return refusal_at_owner(delays, limits.chosen().wait_max);
}

// An urgent ask does not overtake the start of its entity.
bool ask_gate::refuses(const shard_parcel& parcel, const actor_handle* running,
                       const counted_asks& asks) const {
  if (!is_limited(running != nullptr && parcel.is_urgent)) {
    return false;
  }
  type_limits& limits = host_->limits();
  const std::optional<overload_cause> cause = refusal(running, asks, start_of_round());
  const bool is_attempt = parcel.header.request != 0;
  if (is_attempt && asks != nullptr &&
      limits.refuses_for_replay(parcel, *asks, cause == overload_cause::entity)) {
    return true;
  }
  if (cause == overload_cause::entity && is_attempt) {
    limits.refuse(parcel, *cause, asks->refusal_of_attempt(limits.now()));
  } else if (cause) {
    limits.refuse(parcel, *cause);
  }
  return cause.has_value();
}

void ask_gate::add(counted_asks& asks, duration now) const {
  if (asks == nullptr) {
    const type_limits& limits = host_->limits();
    asks = std::make_shared<detail::ask_queue>(limits.chosen().wait_max, now, limits.workers());
  }
  asks->add(now);
}

counted_asks ask_gate::count(const shard_parcel& parcel, counted_asks& asks) const {
  if (!is_limited(parcel.is_urgent)) {
    return nullptr;
  }
  add(asks, start_of_round());
  return asks;
}

// The handler of the sender may have run for long, so the start of its round is not precise enough.
std::optional<counted_asks> ask_gate::admit(bool is_urgent, const actor_handle& running,
                                            counted_asks& asks) const {
  if (!is_limited(is_urgent)) {
    return counted_asks();
  }
  const duration now = host_->limits().now();
  const bool replays =
      asks != nullptr && (asks->replay_ticket() != 0 || asks->replay_work() != duration());
  if (replays || refusal(&running, asks, now)) {
    return std::nullopt;
  }
  add(asks, now);
  return asks;
}

}  // namespace casty::sharding
