#include "sharding/send_order.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "runtime/messaging/limited_log.hpp"
#include "runtime/state/worker.hpp"
#include "sharding/traced_parcel.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

namespace {

// With fewer rounds, a long wait comes from an outage, and not from the number of writes.
constexpr std::uint64_t slow_rounds_min = 16;
constexpr std::int64_t shares_of_deadline = 5;

void link_request(repeated_request& request, repeated_request*& first) noexcept {
  request.next = first;
  request.link = &first;
  if (first != nullptr) {
    first->link = &request.next;
  }
  first = &request;
}

void unlink_request(repeated_request& request) noexcept {
  *request.link = request.next;
  if (request.next != nullptr) {
    request.next->link = request.link;
  }
  request.link = nullptr;
}

}  // namespace

send_order::~send_order() {
  while (unsorted_ != nullptr) {
    unlink_request(*unsorted_);
  }
  for (const auto& [id, entity] : entities_) {
    while (entity->open != nullptr) {
      unlink_request(*entity->open);
    }
    for (const ordered_entity::waiting_message& each : entity->waiting) {
      each.parcel != nullptr ? each.parcel->drop(host_.self(), dead_letter_reason::peer_lost)
                             : each.request->fail(errc::unavailable);
    }
  }
}

ordered_entity* send_order::find(std::string_view id) const noexcept {
  const auto found = entities_.find(id);
  return found == entities_.end() ? nullptr : found->second.get();
}

void send_order::sort_requests() {
  while (repeated_request* const request = unsorted_) {
    ordered_entity* entity = find(request->entity());
    if (entity == nullptr) {
      auto made = std::make_unique<ordered_entity>(ordered_entity{this, request->entity()});
      entity = made.get();
      entities_.emplace(entity->id, std::move(made));
    }
    ++entity->open_counts[request->origin];
    unlink_request(*request);
    link_request(*request, entity->open);
    request->ordered = entity;
  }
}

bool send_order::must_wait(std::uint64_t sender, std::string_view id) noexcept try {
  adopt_direct();
  sort_requests();
  const ordered_entity* const entity = find(id);
  return entity != nullptr && (!entity->waiting.empty() || entity->open_counts.contains(sender));
} catch (const std::bad_alloc&) {
  return true;  // `receive` tries again
}

void send_order::enter(repeated_request& request, ordered_entity* entity) {
  // An entity of the other form may stash an `exactly_once` request until a later tell.
  if (request.is_ordinary) {
    if (entity != nullptr) {
      ++entity->open_counts[request.origin];
      request.ordered = entity;
    }
    link_request(request, entity == nullptr ? unsorted_ : entity->open);
  }
}

void send_order::pass_on(std::unique_ptr<repeated_request> request, ordered_entity* entity) {
  enter(*request, entity);
  shard_.repeat(std::move(request));
}

void send_order::adopt_each_direct() {
  direct_.hand_over([this](std::uint64_t number, std::unique_ptr<repeated_request> request,
                           const detail::ask_state* attempt) {
    enter(*request, nullptr);
    shard_.adopt(number, std::move(request), attempt);
  });
}

void send_order::start(std::unique_ptr<repeated_request> request) {
  ordered_entity* const entity =
      entities_.empty() || request->is_urgent ? nullptr : find(request->entity());
  if (entity == nullptr || entity->waiting.empty()) [[likely]] {
    pass_on(std::move(request), entity);
  } else if (host_.limits().may_wait(*request)) {
    entity->waiting.push_back({nullptr, std::move(request), host_.limits().now(), entity->round});
  } else {
    request->fail(errc::mailbox_full);
  }
}

void send_order::receive(parcel_ptr parcel) {
  if (parcel->is_urgent || !holds(parcel->header, parcel->entity())) {
    shard_.receive(std::move(parcel));
    return;
  }
  sort_requests();
  ordered_entity& entity = *entities_.at(parcel->entity());
  if (!may_wait_) {
    entity.waiting.push_back({std::move(parcel)});
    note_due(entity);
    release_due();
  } else if (host_.limits().may_wait(*parcel, entity.waiting.size())) {
    entity.waiting.push_back({std::move(parcel)});
  } else {
    parcel->drop(host_.self(), dead_letter_reason::overflow);
  }
}

void send_order::remove(repeated_request& request) noexcept {
  ordered_entity& entity = *request.ordered;
  unlink_request(request);
  if (const auto count = entity.open_counts.find(request.origin); --count->second == 0) {
    entity.open_counts.erase(count);
    note_due(entity);
  }
}

void send_order::note_due(ordered_entity& entity) noexcept {
  if (!std::exchange(entity.is_due, true)) {
    entity.next_due = std::exchange(first_due_, &entity);
  }
}

void send_order::overtake(ordered_entity& entity, std::uint64_t sender) {
  for (repeated_request* next = entity.open; next != nullptr;) {
    if (repeated_request& each = *std::exchange(next, next->next); each.origin == sender) {
      each.is_overtaken = true;
      remove(each);
    }
  }
  shard_.send_overtaken_requests();
}

// Each ask that a tell follows needs a write of its own. In a long burst of such pairs, the last
// asks would time out without any attempt, so one attempt is better.
bool send_order::is_too_slow(const ordered_entity& entity,
                             const ordered_entity::waiting_message& next) const {
  if (entity.round - next.round < slow_rounds_min ||
      next.request->waited.count() < next.request->deadline.count() / shares_of_deadline) {
    return false;
  }
  detail::entity_meter& meter = host_.limits().meter();
  detail::log_limited(detail::worker::current()->system, meter.overtaking_log, log_level::warning,
                      "too many asks alternate with tells, so the waiting ones are not retried; "
                      "send only asks, or ask through at_most_once() of the ref",
                      {{"type", meter.type}, {"id", entity.id}});
  return true;
}

void send_order::send_waiting(ordered_entity& entity) {
  bool overtakes = !may_wait_;
  bool has_sent = false;
  for (; !entity.waiting.empty(); entity.waiting.pop_front(), has_sent = true) {
    ordered_entity::waiting_message& next = entity.waiting.front();
    if (next.parcel != nullptr) {
      if (const std::uint64_t sender = next.parcel->header.origin;
          entity.open_counts.contains(sender)) {
        if (!overtakes) {
          break;
        }
        overtake(entity, sender);
      }
      shard_.receive(std::move(next.parcel));
      continue;
    }
    (void)next.request->extend_deadline();
    next.request->waited = next.request->waited + (host_.limits().now() - next.since);
    overtakes = overtakes || is_too_slow(entity, next);
    if (next.request->waited < next.request->deadline) {
      pass_on(std::move(next.request), &entity);
    } else {
      next.request->fail(errc::timeout);
    }
  }
  entity.round += has_sent ? 1 : 0;
}

void send_order::release_due() {
  const detail::trace_switch untraced;  // a parcel carries its own trace
  while (ordered_entity* const entity = first_due_) {
    first_due_ = entity->next_due;
    send_waiting(*entity);
    entity->is_due = false;
    if (entity->open == nullptr) {
      entities_.erase(entities_.find(entity->id));
    }
  }
}

bool send_order::has_waiting_tells() const noexcept {
  return std::ranges::any_of(entities_,
                             [](const auto& each) { return !each.second->waiting.empty(); });
}

void send_order::stop_waiting() {
  may_wait_ = false;
  for (const auto& [id, entity] : entities_) {
    note_due(*entity);
  }
  release();
}

}  // namespace casty::sharding

namespace casty::detail {

std::uint64_t local_sender() noexcept {
  return current_worker == nullptr ? 0 : reinterpret_cast<std::uintptr_t>(current_worker->running);
}

repeated_request::~repeated_request() {
  if (counted_in != nullptr) {
    *counted_in -= counted_bytes;
  }
  if (link != nullptr) {
    ordered == nullptr ? sharding::unlink_request(*this) : ordered->order->remove(*this);
  }
}

}  // namespace casty::detail
