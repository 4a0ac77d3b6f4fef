/// @file
/// Turns an ask through a ref of a hosted type into a request that is applied once.
///
/// Includes cereal.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>

#include "casty/meta/copyable.hpp"
#include "casty/sharding/detail/request_reply.hpp"
#include "casty/sharding/detail/retry_descriptor.hpp"

namespace casty::detail {

/// Whether a type is hosted. A client may learn this only after it has opened the type.
using hosted_flag = std::shared_ptr<const std::atomic<bool>>;

/// Sets `flag` to the flag of a type. `system` is a node or a client, also in the next function.
void share_hosted_flag(system_services* system, std::string_view type, hosted_flag& flag);
[[nodiscard]] bool is_hosted_shard(system_services* system, const actor_handle& shard);

/// Gives the ask the default deadline of a request, and sends the request, which it moves from.
void start_hosted_ask(ask_state* ask, const actor_handle& shard, const std::string& id,
                      sender_kind sender, const retry_descriptor& type, void* request);

/// Logs that a request through a hosted ref is sent only once, unless `is_logged` is set already.
void log_single_attempt(const actor_handle& shard, std::string_view request,
                        std::atomic<bool>& is_logged) noexcept;
template <class Message>
void note_single_attempt(const actor_handle& shard) noexcept {
  static constinit std::atomic<bool> is_logged = false;
  if (!is_logged.load(std::memory_order_relaxed)) [[unlikely]] {
    detail::log_single_attempt(shard, meta::type_name<Message>, is_logged);
  }
}

// `Outer` are the types that contain `Type`. They end the recursion for a type like a tree.
template <class Type, class... Outer>
consteval bool has_opaque_copy();

template <class... Outer, class... Parts>
consteval bool any_has_opaque_copy(meta::type_list<Parts...> /*parts*/) {
  return (detail::has_opaque_copy<std::remove_cv_t<Parts>, Outer...>() || ...);
}

// A class with a private `std::vector<std::unique_ptr<int>>` declares a copy constructor that does
// not compile, and no trait can tell it from a class with a private string.
template <class Type, class... Outer>
consteval bool has_opaque_copy() {
  if constexpr ((std::is_same_v<Type, Outer> || ...) ||
                std::is_nothrow_copy_constructible_v<Type>) {
    return false;
  } else if constexpr (wire::detail::shaped<Type>) {
    return detail::any_has_opaque_copy<Type, Outer...>(typename wire::detail::shape<Type>::parts{});
  } else if constexpr (wire::derived_layout<Type>) {
    return detail::any_has_opaque_copy<Type, Outer...>(wire::members<Type>{});
  } else {
    return !meta::detail::is_library_type<Type>;
  }
}

/// A request that can be retried without its caller asking for that. The form of a type is known
/// only at run time, so each ask through a ref instantiates the retry, which must always compile.
template <class Message>
concept retried_by_default =
    wire::sendable<Message> && can_be_repeated<Message> &&
    !wire::detail::has_constant_reply<Message> && !detail::has_opaque_copy<Message>();

}  // namespace casty::detail
