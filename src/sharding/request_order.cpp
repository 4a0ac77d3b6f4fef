#include "sharding/request_order.hpp"

#include <iterator>

namespace casty::sharding {

void request_order::remove_expired() noexcept {
  std::erase_if(requests_, [](const auto& each) { return each.second->ticks_left == 0; });
}

bool request_order::is_in_turn(position request) const noexcept {
  const std::string_view entity = request->first.first;
  if (request->second->request->is_urgent) {
    return true;
  }
  for (auto each = std::make_reverse_iterator(request);
       each != requests_.rend() && each->first.first == entity; ++each) {
    if (const open_request& earlier = *each->second; !earlier.request->is_urgent) {
      // An entity that has replayed since refuses a request with a number that comes too early.
      const bool may_pass = earlier.setback == request_setback::awaits_replay &&
                            request->second->request->key.schema == 0;
      return earlier.attempt.is(nullptr) ? may_pass : earlier.path == path_;
    }
  }
  if (request->second->failures == 0) {
    return true;
  }
  for (auto each = std::next(request); each != requests_.end() && each->first.first == entity;
       ++each) {
    if (!each->second->request->is_urgent && !each->second->attempt.is(nullptr)) {
      return false;
    }
  }
  return true;
}

void request_order::note_failure(position request) noexcept {
  if (request->second->request->is_urgent) {
    return;
  }
  for (auto each = std::next(request);
       each != requests_.end() && each->first.first == request->first.first; ++each) {
    open_request& later = *each->second;
    if (std::exchange(later.path, 0) == 0 && !later.request->is_urgent) {
      break;  // an earlier failure has marked the rest
    }
  }
}

void request_order::note_success(position request) noexcept {
  const detail::repeated_request& succeeded = *request->second->request;
  if (succeeded.is_urgent) {
    return;
  }
  for (position each = requests_.lower_bound(key{request->first.first, 0}); each != request;
       ++each) {
    detail::repeated_request& earlier = *each->second->request;
    if (each->second->setback == request_setback::failed && !earlier.is_urgent &&
        earlier.origin == succeeded.origin) {
      earlier.is_overtaken = true;
    }
  }
}

// A request with a failure keeps its pause, which ends at a tick.
void request_order::release(std::string_view entity,
                            const std::function<void(std::uint64_t, open_request&)>& send) {
  for (auto each = requests_.lower_bound(key{entity, 0});
       each != requests_.end() && each->first.first == entity; ++each) {
    open_request& open = *each->second;
    if (!open.is_due() || open.failures != 0 || open.request->is_overtaken ||
        open.suspicion.is_suspect() || !is_in_turn(each)) {
      return;
    }
    send(each->first.second, open);
  }
}

}  // namespace casty::sharding
