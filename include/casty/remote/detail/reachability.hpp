/// @file
/// Decides which protocols other nodes can reach, and registers their descriptors.
///
/// Includes cereal.
#pragma once

#include <type_traits>

#include "casty/remote/detail/protocol_descriptor.hpp"
#include "casty/remote/detail/remote_node.hpp"

namespace casty::detail {

template <class Protocol>
struct name_tag;
template <class Protocol>
struct service_tag;

/// Keeps the receptionist from sharing the services of the protocol with this identity.
void keep_services_local(const void* protocol);
[[nodiscard]] bool has_local_services(const void* protocol);

// The diagnostic for the first message that cannot be sent.
template <class Protocol, class... Messages>
consteval auto unsendable_among(meta::type_list<Messages...> /*all*/) {
  if constexpr (wire::detail::marked_local<Protocol>) {
    return wire::detail::flaw_at<Protocol, 0, marked_as_local<Protocol>>{};
  } else {
    return wire::detail::first_flaw_among<wire::detail::flaw<Messages, wire::detail::to_node>...>();
  }
}
template <class Protocol>
using unsendable_message_of = decltype(detail::unsendable_among<Protocol>(messages_of<Protocol>{}));
template <class Protocol>
inline constexpr bool is_sendable =
    std::is_same_v<unsendable_message_of<Protocol>, wire::detail::no_flaw>;

// True if other nodes can look up actors of this protocol. Protocols for use within a node need not
// fulfill this.
template <class Protocol>
inline constexpr bool can_be_found = is_sendable<Protocol> && wire::detail::has_a_name<Protocol>;

// Registers the protocol when the program starts. All nodes of a program therefore know the
// protocol if one source file spawns such an actor and includes this header.
template <class Protocol>
struct described_protocol {
  described_protocol() {
    if constexpr (can_be_found<Protocol>) {
      // Without the warning about twins, because no other node may ever look the actor up.
      detail::describe_protocol(wire::detail::descriptors_of<Protocol>::descriptor);
    }
  }
  static const described_protocol at_start;
};
template <class Protocol>
const described_protocol<Protocol> described_protocol<Protocol>::at_start;
template <class Protocol>
void register_protocol(protocol_tag<Protocol> /*protocol*/) noexcept {
  (void)&described_protocol<Protocol>::at_start;
}

template <class Messages, class To>
inline constexpr bool all_pass = false;
template <class... Messages, class To>
inline constexpr bool all_pass<meta::type_list<Messages...>, To> =
    (std::is_same_v<wire::detail::flaw<Messages, To>, wire::detail::no_flaw> && ...);

// A program may rely on such a protocol being local, unless it states the opposite.
template <class Protocol>
concept was_local = can_be_found<Protocol> && !requires { Protocol::casty_local; } &&
                    !all_pass<messages_of<Protocol>, wire::detail::to_older_node>;

// Spares most protocols a second examination of their messages.
template <class Messages>
inline constexpr bool may_call_functions = false;
template <class... Messages>
inline constexpr bool may_call_functions<meta::type_list<Messages...>> =
    ((wire::detail::measured<Messages>.has_own_functions ||
      wire::detail::measured<Messages>.has_refs) ||
     ...);

// The protocol has functions that release 0.5 never compiled. They may be for another library.
template <class Protocol>
concept has_untried_functions =
    can_be_found<Protocol> && may_call_functions<messages_of<Protocol>> && was_local<Protocol> &&
    !all_pass<messages_of<Protocol>, wire::detail::without_functions>;

// Called by a `spawn` with a name. Only an explicit lookup reaches the actor.
template <class Protocol>
void register_protocol(name_tag<Protocol> /*protocol*/) noexcept {
  if constexpr (!has_untried_functions<Protocol>) {
    (void)&described_protocol<Protocol>::at_start;
  }
}

// Called by a `service_key`. Sharing adds the actors of other nodes to its listings and groups.
template <class Protocol>
void register_protocol(service_tag<Protocol> /*protocol*/) {
  if constexpr (was_local<Protocol>) {
    detail::keep_services_local(detail::identity_of<Protocol>());
  } else {
    (void)&described_protocol<Protocol>::at_start;
  }
}

}  // namespace casty::detail
