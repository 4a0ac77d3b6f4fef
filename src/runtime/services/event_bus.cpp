#include "runtime/services/event_bus.hpp"

#include <utility>

#include "runtime/services/log_sink.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty {

std::string_view to_string(dead_letter_reason reason) noexcept {
  switch (reason) {
    case dead_letter_reason::no_such_actor:
      return "no_such_actor";
    case dead_letter_reason::stopped:
      return "stopped";
    case dead_letter_reason::failed:
      return "failed";
    case dead_letter_reason::unhandled:
      return "unhandled";
    case dead_letter_reason::restarted:
      return "restarted";
    case dead_letter_reason::overflow:
      return "overflow";
    case dead_letter_reason::peer_lost:
      return "peer_lost";
    case dead_letter_reason::start_failed:
      return "start_failed";
    case dead_letter_reason::unreadable:
      return "unreadable";
    case dead_letter_reason::late_reply:
      return "late_reply";
    case dead_letter_reason::system_terminated:
      return "system_terminated";
    case dead_letter_reason::withdrawn:
      return "withdrawn";
  }
  return "unknown";
}

namespace detail {

namespace {

// The number of nested callbacks on this thread. Without a limit, a subscriber that sends to a
// stopped actor would cause a dead letter, be called with it, send again, and so on.
__attribute__((tls_model("initial-exec"))) constinit thread_local unsigned depth = 0;
constexpr unsigned depth_max = 8;

struct nesting {
  nesting() noexcept { ++depth; }
  nesting(const nesting&) = delete;
  nesting& operator=(const nesting&) = delete;
  ~nesting() { --depth; }
};

}  // namespace

event_bus::added event_bus::add(const void* key, callback call, const actor_handle& actor) {
  const actor_key owner = actor_key_of(actor);
  call.actor = owner;
  const std::lock_guard lock(mutex_);
  const std::uint64_t number = next_++;
  bool is_first_of_actor = false;
  try {
    subscriptions_.try_emplace(number, subscription{key, owner});
    if (owner.actor != nullptr) {
      const auto [numbers, is_new] = actors_.try_emplace(owner);
      is_first_of_actor = is_new;
      numbers->second.insert(number);
    }
    topic& topic = topics_[key];
    topic.subscriptions.try_emplace(number, std::move(call));
    topic.called = nullptr;
  } catch (...) {
    (void)take(number);
    if (is_first_of_actor) {
      actors_.erase(owner);
    }
    throw;
  }
  count_.store(subscriptions_.size(), std::memory_order_relaxed);
  return {number, is_first_of_actor};
}

// The caller holds the lock.
event_bus::removed event_bus::take(std::uint64_t number) noexcept {
  removed taken;
  const auto found = subscriptions_.find(number);
  if (found == subscriptions_.end()) {
    return taken;
  }
  const auto& [key, owner] = found->second;
  if (const auto actor = actors_.find(owner); actor != actors_.end()) {
    actor->second.erase(number);
  }
  if (const auto topic_of_key = topics_.find(key); topic_of_key != topics_.end()) {
    topic& topic = topic_of_key->second;
    taken.called = std::exchange(topic.called, nullptr);
    if (const auto call = topic.subscriptions.find(number); call != topic.subscriptions.end()) {
      taken.call = std::move(call->second);
      topic.subscriptions.erase(call);
    }
    if (topic.subscriptions.empty()) {
      topics_.erase(topic_of_key);
    }
  }
  subscriptions_.erase(found);
  count_.store(subscriptions_.size(), std::memory_order_relaxed);
  return taken;
}

void event_bus::remove(std::uint64_t number) noexcept {
  removed taken;  // destroyed after the lock is released
  const std::lock_guard lock(mutex_);
  taken = take(number);
}

// Threads that publish an event share its callbacks until all of them have returned.
void event_bus::remove_and_wait(std::uint64_t number) noexcept {
  std::shared_ptr<std::atomic<bool>> is_destroyed;
  {
    removed taken;  // destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    taken = take(number);
    is_destroyed = taken.call.is_destroyed;
  }
  if (is_destroyed != nullptr && depth == 0) {
    is_destroyed->wait(false);
  }
}

void event_bus::remove_all_of(const actor_handle& actor) noexcept {
  const actor_key owner = actor_key_of(actor);
  for (bool is_left = true; is_left;) {
    removed taken;
    const std::lock_guard lock(mutex_);
    const auto found = actors_.find(owner);
    is_left = found != actors_.end() && !found->second.empty();
    if (is_left) {
      taken = take(*found->second.begin());
    } else if (found != actors_.end()) {
      actors_.erase(found);
    }
  }
}

std::shared_ptr<const event_bus::callbacks> event_bus::callbacks_of(const void* key) {
  const std::lock_guard lock(mutex_);
  const auto found = topics_.find(key);
  if (found == topics_.end()) {
    return nullptr;
  }
  topic& topic = found->second;
  if (topic.called == nullptr) {
    auto made = std::make_shared<callbacks>();
    made->reserve(topic.subscriptions.size());
    for (const auto& [number, call] : topic.subscriptions) {
      made->push_back(call);
    }
    topic.called = std::move(made);
  }
  return topic.called;
}

void event_bus::publish(type_key& type, const void* event, const log_sink& log,
                        const actor_key& cause) noexcept {
  if (empty() || depth >= depth_max) {
    return;
  }
  const nesting level;
  const no_turn outside;
  std::shared_ptr<const callbacks> callbacks_now;
  try {
    callbacks_now = callbacks_of(identify(type));
  } catch (...) {
    log.write_exception("an event could not be published", std::current_exception());
  }
  if (callbacks_now == nullptr) {
    return;
  }
  for (const callback& each : *callbacks_now) {
    if (cause.actor != nullptr && each.actor == cause) {
      continue;
    }
    try {
      each.operations.call(each.closure.get(), event);
    } catch (...) {
      log.write_exception("a subscriber of the event stream threw", std::current_exception());
    }
  }
}

void event_bus::clear() noexcept {
  std::unordered_map<const void*, topic> topics;  // destroyed after the lock is released
  const std::lock_guard lock(mutex_);
  std::swap(topics, topics_);
  subscriptions_.clear();
  actors_.clear();
  count_.store(0, std::memory_order_relaxed);
}

event_bus::callback make_callback(subscriber operations, void* closure) {
  std::shared_ptr<std::atomic<bool>> is_destroyed;
  try {
    is_destroyed = std::make_shared<std::atomic<bool>>(false);
  } catch (...) {
    operations.destroy(closure);
    throw;
  }
  const auto destroy = [operations, is_destroyed](void* callback) noexcept {
    operations.destroy(callback);
    is_destroyed->store(true);
    is_destroyed->notify_all();
  };
  return {operations, {closure, destroy}, is_destroyed, {}};
}

void unsubscribe(system_services* system, std::uint64_t number) noexcept {
  system->events.remove(number);
}

void unsubscribe_and_wait(system_services* system, std::uint64_t number) noexcept {
  system->events.remove_and_wait(number);
}

void publish(system_services* system, type_key& type, const void* event) noexcept {
  system->events.publish(type, event, system->log);
}

}  // namespace detail

}  // namespace casty
