#include "sharding/entity_relay.hpp"

#include <exception>
#include <iterator>
#include <utility>

#include "core/check.hpp"
#include "runtime/messaging/urgent_messages.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/system_message.hpp"
#include "runtime/state/worker.hpp"

namespace casty::sharding {

struct entity_relay::call : detail::worker_call {
  // The runtime skips the call if the entity has ended.
  static void arrive(detail::worker& worker, detail::cell* entity, detail::worker_call& erased) {
    if ((entity->flags & detail::ending) != 0) {
      return;
    }
    const auto& self = static_cast<const call&>(erased);
    const parcel_ptr parcel = self.relay->take_oldest();
    relaying_worker = &worker;
    try {
      parcel->ask() == nullptr ? parcel->deliver(self.relay->entity_)
                               : parcel->deliver_ask(self.relay->entity_, self.asks);
    } catch (...) {
      worker.system.log.write_exception("a message could not be moved to its entity",
                                        std::current_exception());
    }
    relaying_worker = nullptr;
  }

  std::shared_ptr<entity_relay> relay;
  std::shared_ptr<detail::ask_queue> asks;
};

entity_relay::~entity_relay() {
  if (detail::worker::current() != nullptr) {
    for (const parcel_ptr& each : parcels_) {
      each->drop(entity_, dead_letter_reason::stopped);
    }
  }
}

void entity_relay::send(parcel_ptr parcel, std::shared_ptr<detail::ask_queue> asks) {
  // The parcel no longer waits in the shard, and may outlive the counter of its type.
  if (auto* const waiting_bytes = std::exchange(parcel->counted_in, nullptr)) {
    *waiting_bytes -= parcel->counted_bytes;
  }
  const bool is_urgent = parcel->is_urgent;
  {
    const std::scoped_lock lock(mutex_);
    parcels_.push_back(std::move(parcel));
    size_.store(parcels_.size(), std::memory_order_relaxed);
  }
  detail::post(detail::make_system_message<call>(detail::system_message::call, entity_,
                                                 detail::worker_call{&call::arrive},
                                                 shared_from_this(), std::move(asks)));
  if (is_urgent) {
    detail::interrupt_worker_of(entity_.actor);
  }
}

parcel_ptr entity_relay::take_oldest() {
  const std::scoped_lock lock(mutex_);
  CASTY_CHECK(!parcels_.empty(), "each call to a running entity has a parcel");
  parcel_ptr oldest = std::move(parcels_.front());
  parcels_.pop_front();
  size_.store(parcels_.size(), std::memory_order_relaxed);
  return oldest;
}

void entity_relay::take_back(std::vector<parcel_ptr>& later) {
  const std::scoped_lock lock(mutex_);
  later.insert(later.begin(), std::make_move_iterator(parcels_.begin()),
               std::make_move_iterator(parcels_.end()));
  parcels_.clear();
  size_.store(0, std::memory_order_relaxed);
}

}  // namespace casty::sharding
