/// @file
/// `entity_context`: all that a command of `behaviors::entity` can do besides its reply.
///
/// Includes cereal.
#pragma once

#include <chrono>
#include <concepts>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/persistence/calls.hpp"
#include "casty/persistence/command_context.hpp"
#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/persistence/detail/spare_records.hpp"

namespace casty {

// diagnostic
/// Diagnostic for `persist` with a type that is not an event of the entity.
template <class Event, class Events>
struct event_is_not_in_the_protocol : detail::diagnostic {
  static_assert(detail::is_free_of<event_is_not_in_the_protocol>,
                "casty::persist: this type is not an event of the entity; add it to the protocol "
                "of the events, and give it a handler in on_event");
};

// diagnostic
/// Diagnostic for a call whose outcome the entity's protocol does not list. Each call needs
/// `answered`, and one with a time limit also needs `unanswered`.
template <class Outcome, class Protocol>
struct outcome_of_call_is_not_in_the_protocol : detail::diagnostic {
  static_assert(detail::is_free_of<outcome_of_call_is_not_in_the_protocol>,
                "casty::entity_context::call: the protocol lacks an outcome of this call; add "
                "answered<Call>, and also unanswered<Call> if the call has a time limit");
};

namespace detail {

template <class Code>
class short_entity;

}  // namespace detail

/// The context for the handlers of `behaviors::entity`. Its functions take effect together, with
/// the commit of the command. They have no effect if the handler throws, or returns a rejection.
///
/// It has no timers, children or asks, because their work would be lost when the entity stops, or
/// would leave before the commit.
///
/// @tparam Events  The protocol of `on_event`.
/// @thread         Only the thread of the entity. After the handler, as in `after_commit`, the
///                 functions that belong to a commit throw `casty::error` with bad_argument.
template <class Protocol, class Events>
class entity_context {
 public:
  entity_context(const entity_context&) = delete;
  entity_context& operator=(const entity_context&) = delete;
  ~entity_context() = default;

  /// The id of the entity: "alice" for `accounts["alice"]`.
  [[nodiscard]] const std::string& id() const noexcept { return entity_->instance()->id; }

  /// Adds an event to the commit. The handler's state stays that from before the command.
  template <class Event>
  void persist(const Event& event) const {
    if constexpr (!accepts<Events, Event>) {
      event_is_not_in_the_protocol<Event, Events>::see();
    } else if constexpr (wire::detail::storable<Event>) {  // `behaviors::entity` has the error
      if (records_ == nullptr) [[unlikely]] {
        detail::throw_outside_of_handler();
      }
      if (records_->empty()) {
        detail::reserve_records(*records_, 2);
      }
      detail::add_record(*records_, event);
    }
  }

  /// Stores a call to the outside. After the commit, its performer makes attempts until one has a
  /// reply, also after failovers. The entity then gets `answered<Call>`, exactly once.
  ///
  /// An open call counts as a reminder. Calls have no order.
  ///
  /// @returns  The key of all its attempts: 32 hexadecimal digits, which are random.
  template <class Call>
  std::string call(const Call& made) const {  // NOLINT(modernize-use-nodiscard)
    return open<answered<Call>>(made, std::nullopt);
  }
  /// The same, but no attempt begins after `time_limit`. If there is no reply after one more
  /// `call_options::timeout`, the entity gets `unanswered<Call>` instead.
  ///
  /// @throws  `casty::error` with bad_argument if `time_limit` is not positive.
  template <class Call>
  std::string call(const Call& made,
                   duration time_limit) const {  // NOLINT(modernize-use-nodiscard)
    return open<unanswered<Call>>(made, time_limit);
  }

  [[nodiscard]] actor_reminders<Protocol> reminders() const noexcept {
    return actor_reminders<Protocol>(entity_);
  }
  [[nodiscard]] entity_outbox outbox() const noexcept { return entity_outbox(entity_); }
  /// See `command_context::after_commit`. Use it for each message to a captured ref.
  template <std::invocable Action>
  void after_commit(Action action) const {
    detail::add_after_commit(detail::draft_of(*entity_), detail::as_action(std::move(action)));
  }
  /// See `command_context::erase`. The command fails while a call is open.
  void erase() const { detail::erase_with_commit(detail::draft_of(*entity_)); }

  /// The clock of the reminders, which tests control.
  [[nodiscard]] std::chrono::sys_time<std::chrono::milliseconds> wall_time() const noexcept {
    return detail::time_point_of(*entity_);
  }
  [[nodiscard]] logger log() const noexcept { return detail::logger_of(*entity_); }

 private:
  template <class Code>
  friend class detail::short_entity;

  entity_context(detail::entity_base& entity, std::vector<stored_value>& records) noexcept
      : entity_(&entity), records_(&records) {}

  template <class Needed, class Call>
  [[nodiscard]] std::string open(const Call& made, std::optional<duration> time_limit) const {
    if constexpr (!accepts<Protocol, answered<Call>>) {
      outcome_of_call_is_not_in_the_protocol<answered<Call>, Protocol>::see();
    } else if constexpr (!accepts<Protocol, Needed>) {
      outcome_of_call_is_not_in_the_protocol<Needed, Protocol>::see();
    } else if constexpr (wire::detail::storable<Call>) {  // `perform` has the error
      return detail::begin_call(*entity_, detail::store_message(made), time_limit);
    }
    return {};
  }

  detail::entity_base* entity_;
  std::vector<stored_value>* records_;  // null after the handler
};

}  // namespace casty
