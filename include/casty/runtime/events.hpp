/// @file
/// Events of an actor system, such as dead letters and stopped actors, and the stream that
/// publishes them.
#pragma once

#include <cstdint>
#include <exception>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/type_key.hpp"
#include "casty/core/ref.hpp"

namespace casty {

/// The reason why a message was not handled.
enum class dead_letter_reason : std::uint8_t {
  no_such_actor,      ///< the receiver had stopped before the message arrived
  stopped,            ///< the receiver stopped before it took the message, or while its handler was
                      ///< suspended
  failed,             ///< the handler threw
  unhandled,          ///< the handler returned `behaviors::unhandled`
  restarted,          ///< the receiver restarted while the handler of the message was suspended
  overflow,           ///< the mailbox was full
  late_reply,         ///< a second reply, or a reply to an asker that has given up
  system_terminated,  ///< the actor system has terminated
  withdrawn,          ///< a reply or a tell of an entity whose command was not committed
  peer_lost,          ///< the node of the receiver was lost before the message arrived there
  start_failed,       ///< the receiver is an entity that cannot start
  unreadable,         ///< the receiver is an entity whose events this program cannot read
};

inline constexpr unsigned dead_letter_reasons = 12;

[[nodiscard]] std::string_view to_string(dead_letter_reason reason) noexcept;

/// A message that was not handled.
struct dead_letter {
  std::string_view message;  ///< the name of its type
  dead_letter_reason reason;
  any_ref target;
};
/// An actor's behavior returned `unhandled` for a message. The message is also a dead letter.
struct unhandled_message {
  std::string_view message;  ///< the name of its type
  any_ref actor;
};
/// An actor was spawned, and its `setup` has run.
struct actor_started {
  any_ref ref;
};
/// An actor has restarted. Its hooks have run, and it will take its next message.
struct actor_restarted {
  any_ref ref;
  std::exception_ptr failure;  ///< null after `behaviors::restart`
};
/// An actor has stopped, and its watchers have been notified. Also published for an actor that
/// stopped before it could start.
struct actor_stopped {
  any_ref ref;
};

namespace detail {

struct system_services;

struct subscriber {
  void (*call)(void* closure, const void* event);
  void (*destroy)(void* closure) noexcept;
};

// `key` is the identity of the event's type. If `actor` is not null, the subscription ends when the
// actor stops.
[[nodiscard]] std::uint64_t subscribe(system_services* system, const void* key,
                                      subscriber operations, void* closure,
                                      const actor_handle& actor);
void unsubscribe(system_services* system, std::uint64_t number) noexcept;
// Returns when no other thread runs the callback any more.
void unsubscribe_and_wait(system_services* system, std::uint64_t number) noexcept;
void publish(system_services* system, type_key& type, const void* event) noexcept;

// Makes a message that was not sent a dead letter. Only in an actor.
void drop_unsent(envelope* message, dead_letter_reason reason) noexcept;

template <class Signature>
struct event_of;
template <class Class, class Result, class Event>
struct event_of<Result (Class::*)(Event) const> {
  using type = std::remove_cvref_t<Event>;
};
template <class Class, class Result, class Event>
struct event_of<Result (Class::*)(Event)> : event_of<Result (Class::*)(Event) const> {};
template <class Class, class Result, class Event>
struct event_of<Result (Class::*)(Event) const noexcept>
    : event_of<Result (Class::*)(Event) const> {};
template <class Class, class Result, class Event>
struct event_of<Result (Class::*)(Event) noexcept> : event_of<Result (Class::*)(Event) const> {};

template <class Callback>
struct callback_event : event_of<decltype(&Callback::operator())> {};
template <class Result, class Event, bool IsNoexcept>
struct callback_event<Result (*)(Event) noexcept(IsNoexcept)> : std::remove_cvref<Event> {};

}  // namespace detail

/// Publishes the events of an actor system, by type. Callbacks run in the order of their
/// subscriptions. An exception from a callback is logged. Events that a callback causes are
/// published, too, up to a depth of eight.
///
/// @thread  Any. Callbacks run on the thread that causes the event, before it continues: on a
///          worker for the start, restart and stop of an actor, and on the sender's thread for a
///          message to a stopped actor. Therefore they must be quick and must not block, and
///          several threads may run them at once.
class event_stream {
 public:
  using subscription = std::uint64_t;

  explicit event_stream(detail::system_services* system) noexcept : system_(system) {}

  /// Calls `callback` for each event of its argument type, until `unsubscribe`. Everything that the
  /// callback refers to must exist until then: see `scoped_subscription`.
  template <class Callback>
  subscription subscribe(Callback callback) {
    using event = typename detail::callback_event<Callback>::type;
    return add<event>(std::move(callback));
  }

  /// Sends each `Event` to an actor, until `unsubscribe` or until the actor stops. The actor's
  /// protocol must accept the event. If the mailbox of the actor is full, the event becomes a dead
  /// letter.
  template <class Event, class Protocol>
    requires accepts<Protocol, Event>
  subscription subscribe(actor_ref<Protocol> actor) {
    const detail::actor_handle subscriber = detail::ref_access::get(actor_ref<Event>(actor));
    return add<Event>(
        [subscriber](const Event& event) {
          detail::ref_access::reply<Event>(subscriber, Event(event));
        },
        subscriber);
  }

  template <class Event, class ProtocolLacksTheEvent>
    requires(!accepts<ProtocolLacksTheEvent, Event>)
  subscription subscribe(actor_ref<ProtocolLacksTheEvent> actor) = delete;

  /// Ends a subscription. Another thread may still be running the callback when this function
  /// returns.
  void unsubscribe(subscription number) noexcept { detail::unsubscribe(system_, number); }

  /// Publishes an event of any type, including types of the user.
  template <class Event>
  void publish(const Event& event) {
    detail::publish(system_, detail::type_key_of<Event>, &event);
  }

 private:
  friend class scoped_subscription;

  template <class Event, class Callback>
  subscription add(Callback callback, const detail::actor_handle& actor = {}) {
    const detail::subscriber operations{
        [](void* closure, const void* event) {
          (*static_cast<Callback*>(closure))(*static_cast<const Event*>(event));
        },
        [](void* closure) noexcept { delete static_cast<Callback*>(closure); }};
    const void* const key = detail::identity_of<Event>();
    return detail::subscribe(system_, key, operations, new Callback(std::move(callback)), actor);
  }

  detail::system_services* system_;
};

/// Ends a subscription at the end of a scope, so that its callback may refer to local variables:
///
///     const casty::scoped_subscription counting(
///         events, events.subscribe([&](const casty::actor_stopped&) { ++stopped; }));
///
/// The destructor waits until no other thread runs the callback, unless it is called within a
/// callback. The actor system must outlive this object.
class [[nodiscard]] scoped_subscription {
 public:
  scoped_subscription(event_stream events, event_stream::subscription number) noexcept
      : system_(events.system_), number_(number) {}
  scoped_subscription(scoped_subscription&& other) noexcept
      : system_(std::exchange(other.system_, nullptr)), number_(other.number_) {}
  scoped_subscription& operator=(scoped_subscription&& other) noexcept {
    std::swap(system_, other.system_);
    std::swap(number_, other.number_);
    return *this;
  }
  ~scoped_subscription() {
    if (system_ != nullptr) {
      detail::unsubscribe_and_wait(system_, number_);
    }
  }

 private:
  detail::system_services* system_;
  event_stream::subscription number_;
};

}  // namespace casty
