/// @file
/// `behaviors::watching`: an actor that follows the reply of an entity to one request.
///
/// Includes cereal.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/persistence/watched.hpp"
#include "casty/sharding/detail/shard_region.hpp"
#include "casty/sharding/entity_type.hpp"

namespace casty {

// diagnostic
/// Diagnostic for `behaviors::watching` if the protocol of the entity does not allow it.
template <class Watched, class Protocol>
struct watching_needs_in_the_protocol : detail::diagnostic {
  static_assert(detail::is_free_of<watching_needs_in_the_protocol>,
                "casty::behaviors::watching: the entity does not allow watching this request; add "
                "casty::watched<Request> to its protocol");
};

namespace detail {

struct watch_reading {
  std::string failure = {};  // empty: there is a reply
  std::string bytes = {};
  std::function<void()> show = {};  // may be empty
  duration pause = {};              // the watcher handles the reading only after this time
};

}  // namespace detail

/// The protocol of `behaviors::watching`. Its messages are casty's own.
struct entity_watcher : protocol<detail::entity_changed, detail::watch_reading> {};

namespace detail {

/// @param read  Registers the watcher, and asks. False if it has only asked.
[[nodiscard]] behavior<entity_watcher> watcher_of(
    std::function<bool(actor_context<entity_watcher>& ctx, system_services* system)> read);

template <class Reply, class Show>
[[nodiscard]] watch_reading reading_of(result<Reply>& reply, const std::shared_ptr<Show>& show) {
  try {
    const auto value = std::make_shared<const Reply>(std::move(reply).value());
    const wire::detail::sorted_tables sorted;
    return {{}, detail::store_message(*value).bytes, [show, value] { (*show)(*value); }};
  } catch (const error& failed) {
    return {failed.what()};
  }
}

}  // namespace detail

namespace behaviors {

/// An actor that calls `show` with the entity's reply to `Request`: at its start, and whenever that
/// reply has changed. It may skip values, but ends with the newest committed one. After a failover,
/// that can take 5 s longer. Spawn it on a member or a client, and stop it to end the watch.
///
/// The protocol of the entity must list `watched<Request>`. The entity stays in memory while it is
/// watched. It notifies 1,000 watchers; further ones see a change within 5 s.
///
/// @param show    `(const Reply&) -> void`. It runs in the actor, so it must not block.
/// @param fields  Of the request, as in `ask`.
template <class Request, class Protocol, class Show, class... Fields>
[[nodiscard]] behavior<entity_watcher> watching(const entity_name<Protocol>& entity, Show show,
                                                Fields... fields) {
  if constexpr (!accepts<Protocol, watched<Request>>) {
    watching_needs_in_the_protocol<watched<Request>, Protocol>::see();
    return outcome::stopped;
  } else {
    const auto shown = std::make_shared<Show>(std::move(show));
    return detail::watcher_of([=](actor_context<entity_watcher>& ctx,
                                  detail::system_services* system) {
      const detail::actor_handle shard =
          detail::find_named_shard(system, detail::named<Protocol>(entity.type()), entity.id());
      if (shard.actor != nullptr) {
        detail::entity_access::in_shard<Protocol>(shard, entity.id())
            .tell(watched<Request>{ctx.self()});
      }
      ctx.pipe_to_self(
          ctx.ask<Request>(entity, fields...),
          [shown](result<reply_of<Request>> reply) { return detail::reading_of(reply, shown); });
      return shard.actor != nullptr;
    });
  }
}

}  // namespace behaviors

}  // namespace casty
