/// @file
/// `shard_projection`: a projection that the cluster runs, for `sharded_ref::project`.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/persistence/projection.hpp"  // IWYU pragma: export
#include "casty/sharding/entity_ref.hpp"

namespace casty {

/// The functions of a projection for one part of a type. They run one at a time, and each one
/// may be a coroutine. After an exception, the node makes the projection again. It repeats the
/// failed event, and with `on_page` also the events since the last page.
template <class OnEvent>
struct shard_projection {
  /// Returns the position that `on_page` has stored together with the results. Then each event
  /// counts exactly once. Empty: casty stores the position, and events arrive at least once.
  projection_function<std::uint64_t()> offset = {};
  /// The result of `on_positioned_event`.
  OnEvent on_event;
  /// Called when all events up to the position have been handled. Their results must be durable
  /// when it returns.
  projection_function<void(std::uint64_t position)> on_page = {};
  /// Deletes the results of this part, and sets its `offset` to 0. Called before the projection
  /// begins at the first event: when it is new, and after an import or a loss of events. Without
  /// it, the projection fails in the last two cases.
  projection_function<void()> on_reset = {};
  /// The longest delay of events that other nodes write to a shared journal.
  duration every = duration::seconds(1);
  bool ignores_new_fields = false;  ///< see `projection`
};

namespace detail {

struct untyped_handlers {
  shared_function<task<void>(const positioned_event&)> dispatch = {};  // see `event_dispatch`
  bool (*handles)(const stored_value& event) = nullptr;
};
template <class Events>
inline constexpr bool (*is_any_of)(const stored_value&) = nullptr;
template <class... Events>
inline constexpr bool (*is_any_of<meta::type_list<Events...>>)(const stored_value&) =
    [](const stored_value& event) {
      bool is_found = false;  // a list, because clang limits a fold to 256 operands
      (void)std::initializer_list<bool>{(is_found = is_found || is_stored_as<Events>(event))...};
      return is_found ||
             detail::respell_event(event, spelled_events<Events...>, unknown_events::skipped)
                 .has_value();
    };
using untyped_projection = shard_projection<untyped_handlers>;
using projection_factory = shared_function<untyped_projection(std::uint32_t part)>;

/// See `sharded_ref::project`.
void start_projection(const shard_actors& shards, std::string_view name,
                      const projection_factory& factory, dispatcher threads, bool handles_erasures);

template <class OnEvent>
[[nodiscard]] untyped_projection without_types(shard_projection<OnEvent> typed) {
  using events = typename OnEvent::protocol;
  using event_flaw = decltype(detail::flaw_among(messages_of<events>{}));
  if constexpr (std::is_same_v<event_flaw, wire::detail::no_flaw> &&
                has_clear_names<messages_of<events>> &&
                all_fit<events, positioned_event_tag, typename OnEvent::types>) {
    auto dispatch = [handlers = std::move(typed.on_event),
                     ignores = typed.ignores_new_fields](const positioned_event& placed) {
      return event_dispatch<OnEvent>{handlers, ignores}(placed);
    };
    return {std::move(typed.offset),
            untyped_handlers{decltype(untyped_handlers::dispatch)(std::move(dispatch)),
                             is_any_of<messages_of<events>>},
            std::move(typed.on_page), std::move(typed.on_reset), typed.every};
  } else {
    (void)&behaviors::project<OnEvent>;  // reports the mistake
    return {};
  }
}

}  // namespace detail

template <class Protocol>
template <class Factory>
void sharded_ref<Protocol>::project(std::string_view name, Factory factory,
                                    dispatcher threads) const {
  const detail::projection_factory untyped([make = std::move(factory)](std::uint32_t part) {
    return detail::without_types(make(part));
  });
  using events = typename decltype(std::declval<const Factory&>()(0U).on_event)::protocol;
  detail::start_projection(shards_, name, untyped, threads, accepts<events, entity_erased>);
}

}  // namespace casty
