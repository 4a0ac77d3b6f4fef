/// @file
/// `watched`: the message that lets `behaviors::watching` follow an entity.
#pragma once

#include <string_view>

#include "casty/core/ref.hpp"
#include "casty/persistence/detail/derived_name.hpp"

namespace casty {

namespace detail {

struct entity_changed {};
inline constexpr std::string_view watched_prefix = "casty.watched.";

}  // namespace detail

/// In the protocol of a `behaviors::entity`, it allows `behaviors::watching<Request>`. casty sends
/// and handles it. The handler of `Request` must not take the context, so it changes nothing.
template <class Request>
struct watched {
  actor_ref<detail::entity_changed> watcher;  ///< gets one notice, at the next commit
};

template <>
struct schema<detail::entity_changed> {
  static constexpr std::string_view name = "casty.changed";
};
template <class Request>
struct schema<watched<Request>> : detail::derived_name<detail::watched_prefix, Request> {};

}  // namespace casty
