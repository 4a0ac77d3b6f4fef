/// @file
/// Projections: actors that process all events of a journal, for example to maintain a read model.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/core/detail/diagnostic.hpp"
#include "casty/persistence/detail/entity.hpp"
#include "casty/persistence/detail/lost_fields_log.hpp"
#include "casty/persistence/detail/projection_reader.hpp"
#include "casty/persistence/event_names.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/persistence/projection_function.hpp"  // IWYU pragma: export
#include "casty/runtime/context.hpp"

namespace casty {

/// The position of an event.
struct event_position {
  std::uint64_t position = 0;  ///< in the whole journal
  std::string entity;
  std::uint64_t sequence = 0;  ///< in the events of the entity
};

/// The position of an event, with its time. A handler takes it in place of `event_position`.
struct timed_position : event_position {
  commit_time time = {};  ///< empty if it is unknown
};

/// Reports a gap to a projection whose protocol lists it. The events of the entity up to the
/// `sequence` of its position were deleted, and the projection may lack them.
struct events_missed {};

template <>
struct schema<events_missed> {
  static constexpr std::string_view name = "casty.events_missed";
};

// diagnostic
/// Diagnostic for a projection handler that returns a value.
template <class Event, class Result>
struct projection_handler_must_return_nothing : detail::diagnostic {
  static_assert(detail::is_free_of<projection_handler_must_return_nothing>,
                "casty::project: a handler of a projection returns a value; let it return nothing");
};

/// The message that a projection sends to itself. It accepts no others.
struct projection_step {};

namespace detail {

struct positioned_event_tag {};
template <>
struct rules<positioned_event_tag> {
  using state = event_position;
  using passed_state = const event_position&;
  static constexpr bool has_context = false;
  static constexpr bool adds_same = false;
  template <class Result, class Protocol>
  static constexpr bool allow = std::is_void_v<Result> || std::is_same_v<Result, task<void>>;
};

struct timed_event_tag {};
template <>
struct rules<timed_event_tag> : rules<positioned_event_tag> {
  using state = timed_position;
  using passed_state = const timed_position&;
};

template <class Type>
inline constexpr bool is_state<Type, positioned_event_tag> =
    is_state<Type, event_position> || is_state<Type, timed_position>;

// The function of an `each` gets the time only if it needs it, so `auto` is an `event_position`.
template <class Protocol, class Function, class Events>
using described_positioned_each =
    described_each<Protocol,
                   std::conditional_t<described_each<Protocol, positioned_event_tag, Function,
                                                     Events>::flaw == defect::each_arguments,
                                      timed_event_tag, positioned_event_tag>,
                   Function, Events>;
template <class Protocol, class Function, class... Parts>
struct described<Protocol, positioned_event_tag, each_t<Function, Parts...>>
    : described_positioned_each<Protocol, Function,
                                typename selected<messages_of<Protocol>, Parts...>::type> {};

[[nodiscard]] inline timed_position timed_position_of(const positioned_event& placed) {
  return {{placed.position, placed.entity, placed.sequence}, placed.event.time};
}

}  // namespace detail

/// The handlers of a projection, one for each event of the protocol:
///
///     ([const event_position&,] Event | const Event&) -> void | task<void>
///
/// A handler that needs the time of its event takes a `const timed_position&` as the position.
/// The next event waits for the end of a coroutine, and its arguments last until then.
template <class EventProtocol, class... Handlers>
[[nodiscard]] detail::handlers_of<EventProtocol, Handlers...> on_positioned_event(
    Handlers... handlers) {
  return {detail::handlers_of<EventProtocol, Handlers...>::flat::take(handlers...)};
}

/// The parts of a projection, for `behaviors::project`.
template <class OnEvent>
struct projection {
  casty::journal journal;
  /// Returns the stored position up to which all events have been handled. Called at each start.
  std::function<std::uint64_t()> offset;
  OnEvent on_event;
  /// Stores the position up to which all events have been handled; best together with the results.
  projection_function<void(std::uint64_t position)> on_page = {};
  /// Delay before the next read, after all events have been handled.
  duration every = duration::seconds(1);
  /// Skips the fields that a later program has added to an event. Otherwise such an event fails the
  /// actor, because its position would pass these fields for good.
  bool ignores_new_fields = false;
};

namespace detail {

/// Decides when a projection reads again after a failure. The delay doubles each time.
class projection_retries {
 public:
  /// True if the journal was unavailable, and the actor has no strategy that could handle that.
  /// Logs the begin and the end of such an outage.
  [[nodiscard]] bool waits_for_journal(const result<event_stream_page>& reply, cell* actor);
  [[nodiscard]] duration next_delay(duration every) noexcept;
  void reset() noexcept { delay_ = {}; }

 private:
  duration delay_ = {};
  bool is_waiting_ = false;
};

/// The number of events for the next page. After a failure, a page with `on_page` is repeated as a
/// whole. So the next one ends before the failed event, and the pages grow again with each success.
class page_size {
 public:
  [[nodiscard]] std::size_t count() const noexcept { return count_; }
  void shrink_to(std::size_t count) noexcept { count_ = std::max<std::size_t>(count, 1); }
  /// After a failure of `on_page`, which may have been too much for one transaction.
  void halve(std::size_t count) noexcept { count_ = std::max(count / 2, few); }
  void grow() noexcept { count_ = std::min(2 * count(), events_a_page); }

 private:
  static constexpr std::size_t few = 16;

  std::atomic<std::size_t> count_ = events_a_page;  // the copies of a behavior share it
};

/// Logs one warning for a journal that has replicated events, which its `read` omits.
void warn_of_hidden_events(const journal& source, cell* actor);

// Passes a stored event to its handler. Ignores events that are not in the protocol. The task has a
// frame only if the handler is a coroutine.
template <class OnEvent, class Events = messages_of<typename OnEvent::protocol>>
struct event_dispatch;
template <class OnEvent, class... Events>
struct event_dispatch<OnEvent, meta::type_list<Events...>> {
  const OnEvent& handlers;
  bool ignores_new_fields;

  [[nodiscard]] task<void> operator()(const positioned_event& placed) const {
    task<void> started = task_access::without_frame<void>();
    if (take(placed, placed.event, started)) {
      return started;
    }
    if (const auto renamed =
            detail::respell_event(placed.event, spelled_events<Events...>, unknown_events::skipped,
                                  described_events<Events...>)) {
      (void)take(placed, *renamed, started);
    }
    return started;
  }
  [[nodiscard]] static bool handles(const stored_value& stored) {
    const std::initializer_list<bool> matches{detail::is_stored_as<Events>(stored)...};
    return std::find(matches.begin(), matches.end(), true) != matches.end();
  }
  [[nodiscard]] bool take(const positioned_event& placed, const stored_value& stored,
                          task<void>& started) const {
    bool is_found = false;  // a list, because clang limits a fold to 256 operands
    (void)std::initializer_list<bool>{
        (is_found = is_found || take_as<Events>(placed, stored, started))...};
    return is_found;
  }
  template <class Event>
  [[nodiscard]] bool take_as(const positioned_event& placed, const stored_value& stored,
                             task<void>& started) const {
    if (!detail::is_stored_as<Event>(stored)) {
      return false;
    }
    bool has_skipped = false;
    Event event = detail::decode_event<Event>(stored, placed.entity, placed.sequence,
                                              ignores_new_fields ? &has_skipped : nullptr);
    using events = typename OnEvent::protocol;
    using plan = served_by<events, positioned_event_tag, typename OnEvent::types>;
    using handler = typename plan::template handler<Event>;
    using form = typename plan::template form<Event>;
    using position = std::conditional_t<is_state<typename form::state_parameter, timed_position>,
                                        timed_position, event_position>;
    const handler& function =
        detail::handler_at<plan::template position<Event>>(handlers.handler_pack);
    if constexpr (std::is_void_v<typename form::parameter>) {  // `ignore` or `otherwise`
      if constexpr (is_task<typename form::result>) {
        started = function.handler();
      } else if constexpr (!is_ignore<handler>) {
        function.handler();
      }
    } else if constexpr (is_task<typename form::result>) {
      started = await_handler<form::takes_state, position>(
          &function, detail::timed_position_of(placed), std::move(event));
    } else if constexpr (form::takes_state) {
      function(static_cast<position&&>(detail::timed_position_of(placed)), std::as_const(event));
    } else {
      function(std::as_const(event));
    }
    return true;
  }
  template <bool TakesPosition, class Position, class Handler, class Event>
  static task<void> await_handler(const Handler* function, Position place, Event event) {
    if constexpr (TakesPosition) {
      auto handling = (*function)(std::as_const(place), std::as_const(event));
      co_await handling;
    } else {
      auto handling = (*function)(std::as_const(event));
      co_await handling;
    }
  }
};

template <class OnEvent>
class projector {
 public:
  /// @param size  Outlasts the restarts of the actor.
  projector(const projection<OnEvent>& parts, cell* self, std::shared_ptr<page_size> size)
      : parts_(&parts),
        self_(self),
        position_(parts.offset()),
        stored_(position_),
        size_(std::move(size)),
        reader_(parts.journal, self, &event_dispatch<OnEvent>::handles) {}

  void check_journal() const { detail::warn_of_hidden_events(parts_->journal, self_); }

  [[nodiscard]] task<behavior<projection_step>> step(actor_context<projection_step>& ctx) {
    try {
      auto pending_reply = reader_.read(position_, size_->count());
      result<event_stream_page> reply = co_await pending_reply;
      if (retries_.waits_for_journal(reply, self_)) {
        ctx.timers().once("more", projection_step{}, retries_.next_delay(parts_->every));
        co_return outcome::same;
      }
      const event_stream_page page =
          settled_reply(std::move(reply), {"", position_, "reading events"});
      auto taking = take_page(page);
      co_await taking;
      retries_.reset();
      if (page.events.empty()) {
        ctx.timers().once("more", projection_step{}, parts_->every);
      } else {
        ctx.self().tell(projection_step{});
      }
    } catch (...) {
      // Nothing else would continue after `directive::resume`. A restart cancels the timer.
      ctx.timers().once("more", projection_step{}, retries_.next_delay(parts_->every));
      throw;
    }
    co_return outcome::same;
  }

 private:
  [[nodiscard]] task<void> take_page(const event_stream_page& page) {
    const event_dispatch<OnEvent> dispatch{parts_->on_event, parts_->ignores_new_fields};
    const logger log = actor_context<projection_step>(self_).log();
    std::size_t handled = 0;
    try {
      for (const positioned_event& each : page.events) {
        auto handling =
            losses_.watch(log, each.entity, each.event.type, [&] { return dispatch(each); });
        if (task_access::has_frame(handling)) {
          co_await handling;
        }
        position_ = each.position;
        ++handled;
      }
      if (position_ != stored_ && parts_->on_page) {
        auto storing = parts_->on_page.run(position_);
        co_await storing;
      }
    } catch (...) {
      handled == page.events.size() ? size_->halve(handled) : size_->shrink_to(handled);
      throw;
    }
    stored_ = position_;
    size_->grow();
  }

  const projection<OnEvent>* parts_;
  cell* self_;
  std::uint64_t position_;
  std::uint64_t stored_;  // by `on_page`, unless it has thrown
  std::shared_ptr<page_size> size_;
  projection_reader reader_;
  projection_retries retries_;
  lost_fields_log losses_;
};

}  // namespace detail

namespace behaviors {

/// An actor that reads all events of a journal in order, beginning after the stored position. It
/// passes those of its protocol to the handlers, and continues when new events arrive.
///
/// - An unavailable journal is a failure for the actor's strategy. Without a strategy, the actor
///   logs one warning, and reads again after a delay that grows from `every` to 5 s.
/// - An event that cannot be read, or a handler that throws, fails the actor.
/// - A restart continues from the stored position. Each event is therefore handled at least once;
///   exactly once if position and results are stored together. The next page ends before the event
///   that has failed.
/// - With `directive::resume`, the actor retries the failed event after a delay that grows from
///   `every` to one minute.
/// - The journal omits the events of replicated types, and the actor logs one warning about that.
/// - casty does not know its offset, so a deletion of events does not wait for it. An event that
///   follows a missed one fails the actor, unless the protocol has `events_missed`. For entities
///   with `deletes_events`, use `sharded_ref::project`.
template <class OnEvent>
[[nodiscard]] behavior<projection_step> project(projection<OnEvent> parts) {
  using events = typename OnEvent::protocol;
  using event_flaw = decltype(detail::flaw_among(messages_of<events>{}));
  if constexpr (!std::is_same_v<event_flaw, wire::detail::no_flaw>) {
    decltype(explain(event_flaw{}))::see();
    return outcome::stopped;
  } else if constexpr (!detail::has_clear_names<messages_of<events>>) {
    decltype(detail::explain_clash(messages_of<events>{}))::see();
    return outcome::stopped;
  } else if constexpr (detail::all_fit<events, detail::positioned_event_tag,
                                       typename OnEvent::types>) {
    return behaviors::setup<projection_step>(
        [parts = std::move(parts),
         size = std::make_shared<detail::page_size>()](actor_context<projection_step>& ctx) {
          detail::cell* self = detail::ref_access::get(ctx.self()).actor;
          ctx.self().tell(projection_step{});
          return behaviors::with_state<projection_step>(
              detail::projector<OnEvent>(parts, self, size),
              [](actor_context<projection_step>& context, detail::projector<OnEvent>& projector,
                 projection_step) {
                projector.check_journal();
                return projector.step(context);
              });
        });
  } else {
    using diagnostic =
        decltype(detail::first_complaint<projection_handler_must_return_nothing, events,
                                         detail::positioned_event_tag>(typename OnEvent::types{}));
    decltype(explain(diagnostic{}))::see();
    return outcome::stopped;
  }
}

}  // namespace behaviors

}  // namespace casty
