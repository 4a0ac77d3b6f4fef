#include "sharding/send_order.hpp"

#include <utility>

#include "core/assert.hpp"
#include "sharding/traced_parcel.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

send_order::~send_order() {
  while (!positions_.empty()) {
    positions_.extract(positions_.begin()).key()->ordered_by = nullptr;
  }
  for (const auto& [id, queue] : queues_) {
    for (const parcel_ptr& each : queue) {
      if (each != nullptr) {
        each->drop(host_.self(), dead_letter_reason::peer_lost);
      }
    }
  }
}

// Other requests take part while their entity has a queue, so that they overtake no waiting tell.
void send_order::start(std::unique_ptr<repeated_request> request) {
  if (!request->is_urgent &&
      (request->replaces_plain_ask || (!queues_.empty() && queues_.contains(request->entity())))) {
    request->ordered_by = this;
    starting_ = request.get();
  }
  shard_.repeat(std::move(request));
  if (repeated_request* const waiting = std::exchange(starting_, nullptr)) {
    const auto queue = queues_.try_emplace(waiting->entity()).first;
    positions_[waiting] = {queue, queue->second.emplace(queue->second.end())};
  }
}

void send_order::receive(parcel_ptr parcel) {
  const bool is_ordered = may_hold(parcel->header) && !parcel->is_urgent && !parcel->is_repeated;
  const auto queue = is_ordered ? queues_.find(parcel->entity()) : queues_.end();
  if (queue == queues_.end()) {
    shard_.receive(std::move(parcel));
  } else if (host_.limits().may_wait(*parcel, queue->second.size())) {
    queue->second.push_back(std::move(parcel));
  } else {
    parcel->drop(host_.self(), dead_letter_reason::overflow);
  }
}

void send_order::remove(repeated_request& request) {
  request.ordered_by = nullptr;
  if (starting_ == &request) {
    starting_ = nullptr;
    return;
  }
  const auto found = positions_.find(&request);
  CASTY_ASSERT(found != positions_.end(), "an ordered request that waits has a position");
  const auto [queue, entry] = found->second;
  positions_.erase(found);
  queue->second.erase(entry);
  changed_.insert(queue->first);
}

void send_order::release() {
  while (!changed_.empty()) {
    const detail::trace_switch untraced;  // a parcel carries its own trace
    const auto found = queues_.find(changed_.extract(changed_.begin()).value());
    CASTY_ASSERT(found != queues_.end(), "only a release erases a queue");
    entity_queue& queue = found->second;
    for (; !queue.empty() && queue.front() != nullptr; queue.pop_front()) {
      shard_.receive(std::move(queue.front()));
    }
    if (queue.empty()) {
      queues_.erase(found);
    }
  }
}

void send_order::release_all() {
  while (!positions_.empty()) {
    remove(*positions_.begin()->first);
  }
  release();
}

}  // namespace casty::sharding

namespace casty::detail {

repeated_request::~repeated_request() {
  if (ordered_by != nullptr) {
    ordered_by->remove(*this);
  }
}

void repeated_request::begin_attempt() {
  if (ordered_by != nullptr) {
    ordered_by->release();
    ordered_by->remove(*this);
  }
}

}  // namespace casty::detail
