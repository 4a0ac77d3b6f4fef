/// @file
/// `command_context`: reminders, messages to other entities and erasure, which an event-sourced
/// actor commits together with the events of a command.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/detail/diagnostics.hpp"
#include "casty/core/detail/shared_function.hpp"
#include "casty/persistence/detail/stored_message.hpp"
#include "casty/persistence/verdict.hpp"
#include "casty/runtime/context.hpp"
#include "casty/wire/detail/twins.hpp"

namespace casty {

/// The event that ends the history of an entity: see `command_context::erase`. A projection gets it
/// if its protocol lists it.
struct entity_erased {};

template <>
struct schema<entity_erased> {
  static constexpr std::string_view name = "casty.erased";
};

// diagnostic
/// Diagnostic for a reminder or a delivery that its receiver does not accept.
template <class Message, class Protocol>
struct stored_message_is_not_in_the_protocol : detail::diagnostic {
  static_assert(detail::is_free_of<stored_message_is_not_in_the_protocol>,
                "casty::persistence: the receiver does not accept this reminder or outbox "
                "message; add the message to the receiver's protocol");
};

// diagnostic
/// Diagnostic for a reminder or a delivery with a ref, which does not outlive its process. Store
/// an id instead. Only a delivery may have a `reply_to`.
template <class Message>
struct stored_message_cannot_contain_a_ref : detail::diagnostic {
  static_assert(detail::is_free_of<stored_message_cannot_contain_a_ref>,
                "casty::persistence: a reminder or outbox message contains a ref, which does not "
                "outlive its process; store an id instead, and leave reply_to out of reminders");
};

// diagnostic
/// Diagnostic for a receiver of an outbox that is not an entity, such as `accounts["alice"]`.
template <class Receiver>
struct outbox_needs_an_entity_instead_of : detail::diagnostic {
  static_assert(detail::is_free_of<outbox_needs_an_entity_instead_of>,
                "casty::entity_outbox: the receiver is not an entity; pass an entity such as "
                "accounts[id], or tell a plain actor in ctx.after_commit");
};

// diagnostic
/// Diagnostic for a request with a `verdict` in an outbox, which ignores replies. Send another
/// message, and let its receiver tell the outcome through its own outbox.
template <class Request>
struct outbox_would_lose_the_rejection_of : detail::diagnostic {
  static_assert(detail::is_free_of<outbox_would_lose_the_rejection_of>,
                "casty::entity_outbox: the outbox ignores replies, so a rejection of this request "
                "would be lost; send a message without a verdict, and let its receiver send the "
                "outcome through its own outbox");
};

template <class Protocol, class Events>
class entity_context;

namespace detail {

class command_draft;
class entity_base;
template <class Commands, class Events, class Parts>
class entity;

/// @throws  `casty::error` with bad_argument outside of the handler of a command.
[[nodiscard]] command_draft& draft_of(entity_base& entity);
[[nodiscard]] duration wall_time_of(entity_base& entity) noexcept;
void add_after_commit(command_draft& draft, shared_function<void()> action);
void erase_with_commit(command_draft& draft);
void set_reminder(command_draft& draft, std::string_view key, stored_message&& message,
                  duration since_1970, std::optional<duration> interval);
bool cancel_reminder(command_draft& draft, std::string_view key);
[[nodiscard]] bool has_reminder(command_draft& draft, std::string_view key);
void add_delivery(command_draft& draft, std::string type, std::string id, stored_message&& message);
[[nodiscard]] std::size_t count_deliveries(command_draft& draft);

[[nodiscard]] inline std::chrono::sys_time<std::chrono::milliseconds> time_point_of(
    entity_base& entity) noexcept {
  constexpr std::int64_t nanoseconds_in_unit = 1'000'000;
  return std::chrono::sys_time<std::chrono::milliseconds>(
      std::chrono::milliseconds(detail::wall_time_of(entity).count() / nanoseconds_in_unit));
}

/// The sharding layer specializes it for the kinds of receivers.
template <class Receiver>
struct outbox_route {};

template <class Message>
using complaint_of_stored =
    std::conditional_t<wire::sendable<Message>,
                       complaint<stored_message_cannot_contain_a_ref, Message>,
                       wire::detail::flaw<Message, wire::detail::to_node>>;

}  // namespace detail

/// The durable timers of an event-sourced actor, by key. Setting a reminder replaces an earlier one
/// with that key. Each occurrence is applied exactly once, and never before its time. A reminder
/// starts a sharded entity; those of another actor wait while it does not run.
///
/// An actor has up to 1,000 reminders.
///
/// @throws  `casty::error` with bad_argument if the events of a sharded entity are neither
///          replicated nor in `sharding_options::journal`.
template <class Protocol>
class actor_reminders {
 public:
  template <class Message>
  void once(std::string_view key, const Message& message, duration delay) const {
    set(key, message, detail::wall_time_of(*entity_) + delay, std::nullopt);
  }
  template <class Message, class Unit>
  void at(std::string_view key, const Message& message, std::chrono::sys_time<Unit> time) const {
    set(key, message, time.time_since_epoch(), std::nullopt);
  }
  /// Keeps its phase, and fires once for all intervals that it has missed.
  ///
  /// @throws  `casty::error` with bad_argument if `interval` is under a second.
  template <class Message>
  void every(std::string_view key, const Message& message, duration interval) const {
    set(key, message, detail::wall_time_of(*entity_) + interval, interval);
  }
  /// Returns false if there is no such reminder.
  bool cancel(std::string_view key) {
    return detail::cancel_reminder(detail::draft_of(*entity_), key);
  }
  /// Includes the calls of this command. A single reminder has ended when its handler runs.
  [[nodiscard]] bool is_set(std::string_view key) const {
    return detail::has_reminder(detail::draft_of(*entity_), key);
  }

 private:
  friend command_context<Protocol>;
  template <class, class>
  friend class entity_context;

  explicit actor_reminders(detail::entity_base* entity) noexcept : entity_(entity) {}

  template <class Message>
  void set(std::string_view key, const Message& message, duration since_1970,
           std::optional<duration> interval) const {
    if constexpr (!accepts<Protocol, Message>) {
      stored_message_is_not_in_the_protocol<Message, Protocol>::see();
    } else if constexpr (!wire::detail::storable<Message>) {
      decltype(explain(detail::complaint_of_stored<Message>{}))::see();
    } else {
      wire::detail::warn_of_twin<Message>(messages_of<Protocol>{});
      detail::set_reminder(detail::draft_of(*entity_), key, detail::store_message(message),
                           since_1970, interval);
    }
  }

  detail::entity_base* entity_;
};

/// The messages of a sharded entity to other event-sourced entities. The receiver applies each one
/// exactly once, and those of one sender in their order. An outbox keeps up to 10,000.
///
/// @throws  `casty::error` with bad_argument: as `actor_reminders`, for an actor that is neither
///          a sharded entity nor a singleton, and with `min_acks = 0`.
class entity_outbox {
 public:
  /// Adds a `Message` that is constructed from `fields`. Leave out the `reply_to` of a request, as
  /// in `ask`: its reply is ignored.
  ///
  /// @param to  An `entity_ref`, or an `entity_name`.
  template <class Message, template <class> class Receiver, class Protocol, class... Fields>
  void tell(const Receiver<Protocol>& to, Fields&&... fields) const {
    using route = detail::outbox_route<Receiver<Protocol>>;
    if constexpr (!requires { route::type_of(to); }) {
      outbox_needs_an_entity_instead_of<Receiver<Protocol>>::see();
    } else if constexpr (!accepts<Protocol, Message>) {
      stored_message_is_not_in_the_protocol<Message, Protocol>::see();
    } else if constexpr (detail::is_verdict<typename detail::reply_or_none<Message>::type>) {
      outbox_would_lose_the_rejection_of<Message>::see();
    } else if constexpr (!route::template can_store<Message>()) {
      decltype(explain(detail::complaint_of_stored<Message>{}))::see();
    } else {
      wire::detail::warn_of_twin<Message>(messages_of<Protocol>{});
      detail::add_delivery(detail::draft_of(*entity_), route::type_of(to), to.id(),
                           route::template store<Message>(std::forward<Fields>(fields)...));
    }
  }
  template <template <class> class Receiver, class Protocol, class Message>
  void tell(const Receiver<Protocol>& to, const Message& message) const {
    tell<Message>(to, message);
  }
  /// The messages that their receivers have not confirmed yet, with those of this command.
  [[nodiscard]] std::size_t size() const {
    return detail::count_deliveries(detail::draft_of(*entity_));
  }

 private:
  template <class Protocol>
  friend class command_context;
  template <class, class>
  friend class entity_context;

  explicit entity_outbox(detail::entity_base* entity) noexcept : entity_(entity) {}

  detail::entity_base* entity_;
};

/// The context for the handlers in `on_command`. Its own functions take effect with the commit of
/// the command, also without events. They have no effect if the handler throws.
///
/// The reminders and the outbox have up to 16 MiB together, and a command adds up to 4 MiB. A
/// command beyond a limit stores nothing, and its asks fail with `errc::full`.
///
/// @thread  Only the thread of the actor, during the handler.
template <class Protocol>
class command_context : public actor_context<Protocol> {
 public:
  [[nodiscard]] actor_reminders<Protocol> reminders() const noexcept {
    return actor_reminders<Protocol>(entity_);
  }
  [[nodiscard]] entity_outbox outbox() const noexcept { return entity_outbox(entity_); }

  /// Calls `action` after the commit and the replies: at most once, and never in a recovery. It may
  /// refer to the context, and to a message that the handler takes by reference. An exception from
  /// it is logged.
  template <std::invocable Action>
  void after_commit(Action action) const {
    detail::add_after_commit(detail::draft_of(*entity_), detail::as_action(std::move(action)));
  }

  /// After this command, the actor has its initial state and no reminders. It deletes its earlier
  /// events and snapshots as soon as its outbox has delivered the earlier messages. Its name stays.
  ///
  /// @throws  As `actor_reminders`.
  void erase() const { detail::erase_with_commit(detail::draft_of(*entity_)); }

  /// The clock of the reminders, which tests control.
  [[nodiscard]] std::chrono::sys_time<std::chrono::milliseconds> wall_time() const noexcept {
    return detail::time_point_of(*entity_);
  }

 private:
  template <class Commands, class Events, class Parts>
  friend class detail::entity;

  explicit command_context(detail::cell* actor) noexcept : actor_context<Protocol>(actor) {}

  detail::entity_base* entity_ = nullptr;
};

}  // namespace casty
