/// @file
/// Timers: messages that are sent after a delay, once or periodically.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/duration.hpp"
#include "casty/core/ref.hpp"
#include "casty/meta/copyable.hpp"

namespace casty {

template <class Protocol>
class entity_ref;

namespace detail {

struct system_services;

// Describes a timer. The function that sets the timer takes ownership of `message`.
struct timer_plan {
  std::string_view key;
  actor_handle to;
  envelope* message;
  envelope* (*copy)(const envelope* original);  // null: send only once
  duration delay;                               // also the interval, if `copy` is set
};

// Timers of an actor, which end when it stops. If a timer is cancelled after its message to the
// actor itself was sent, but before the actor has taken the message, the message is dropped.
void set_timer(cell* owner, const timer_plan& plan);
bool cancel_timer(cell* owner, std::string_view key) noexcept;
// The key of the timer for durable reminders. `cancel_keyed_timers` keeps that timer.
inline constexpr std::string_view own_timer_key = "$reminders";
void cancel_keyed_timers(cell* owner) noexcept;
// Includes the receive timeout.
void cancel_timers(cell* owner) noexcept;
[[nodiscard]] bool has_timer(const cell* owner, std::string_view key) noexcept;
void set_receive_timeout(cell* owner, const timer_plan& plan);
void cancel_receive_timeout(cell* owner) noexcept;

// Timers of the system.
void set_timer(system_services* system, const timer_plan& plan);
void cancel_timer(system_services* system, std::string_view key);

template <class Message>
[[nodiscard]] envelope* copy_sealed(const envelope* original) {
  auto& message = detail::payload_of<Message>(const_cast<envelope*>(original));
  return detail::seal_with<Message>(
      {original->actor, original->generation, 0}, original->tag,
      [&](void* storage) { ::new (storage) Message(std::as_const(message)); });
}

template <class Owner, class Protocol, class Message>
void set_timer_once(Owner* owner, std::string_view key, const actor_ref<Protocol>& to,
                    Message&& message, duration delay) {
  using bare = std::remove_cvref_t<Message>;
  const actor_handle& actor = ref_access::get(to);
  detail::set_timer(owner, timer_plan{key, actor,
                                      detail::seal_with<bare>(actor, ref_access::tag<bare>(to),
                                                              [&](void* storage) {
                                                                ::new (storage) bare(
                                                                    std::forward<Message>(message));
                                                              }),
                                      nullptr, delay});
}

template <class Owner, class Protocol, class Message>
void set_timer_again(Owner* owner, std::string_view key, const actor_ref<Protocol>& to,
                     const Message& message, duration interval) {
  const actor_handle& actor = ref_access::get(to);
  detail::set_timer(owner, timer_plan{key, actor,
                                      detail::seal_with<Message>(
                                          actor, ref_access::tag<Message>(to),
                                          [&](void* storage) { ::new (storage) Message(message); }),
                                      &copy_sealed<Message>, interval});
}

}  // namespace detail

/// The timers of an actor, identified by keys. They end with their `behaviors::state`, or else when
/// the actor stops or restarts. The message of a timer that has ended is dropped if it waits in
/// the mailbox or the stash. Setting a timer replaces an earlier one with the same key, whose
/// message is dropped if the actor has not taken it yet.
///
/// @thread  Only the thread of the actor.
/// @cost    O(log n) to set or cancel one of n timers; a waiting timer costs nothing.
template <class Protocol>
class actor_timers {
 public:
  // For the runtime. Users call `ctx.timers()`.
  explicit actor_timers(detail::cell* owner, actor_ref<Protocol> self) noexcept
      : owner_(owner), self_(self) {}

  /// Sends `message` to the actor after `delay`: never earlier, and at most about one millisecond
  /// later while the worker of the actor is idle.
  template <class Message>
    requires accepts<Protocol, std::remove_cvref_t<Message>>
  void once(std::string_view key, Message&& message, duration delay) {
    detail::set_timer_once(owner_, key, self_, std::forward<Message>(message), delay);
  }
  template <class NotInProtocol>
    requires(!accepts<Protocol, std::remove_cvref_t<NotInProtocol>>)
  void once(std::string_view key, NotInProtocol, duration delay) = delete;

  /// Sends a copy of `message` after each `interval`, at a fixed rate without drift. Messages that
  /// could not be sent in time are skipped, not sent in a burst.
  ///
  /// @throws  `casty::error` with bad_argument if `interval` is under a microsecond.
  template <class Message>
    requires accepts<Protocol, Message> && meta::is_copyable<Message>
  void every(std::string_view key, const Message& message, duration interval) {
    detail::set_timer_again(owner_, key, self_, message, interval);
  }
  template <class NotACopyableMessageOfProtocol>
    requires(!accepts<Protocol, NotACopyableMessageOfProtocol> ||
             !meta::is_copyable<NotACopyableMessageOfProtocol>)
  void every(std::string_view key, const NotACopyableMessageOfProtocol&, duration) = delete;

  /// Cancels a timer. Returns false if there is none with this key.
  bool cancel(std::string_view key) noexcept { return detail::cancel_timer(owner_, key); }
  void cancel_all() noexcept { detail::cancel_keyed_timers(owner_); }
  /// True until the actor has taken the message; for `every`, until the timer is cancelled.
  [[nodiscard]] bool is_set(std::string_view key) const noexcept {
    return detail::has_timer(owner_, key);
  }

 private:
  detail::cell* owner_;
  actor_ref<Protocol> self_;
};

}  // namespace casty
