/// @file
/// Decides which protocols other nodes can reach, and registers their descriptors.
///
/// Includes cereal.
#pragma once

#include <type_traits>

#include "casty/remote/detail/protocol_descriptor.hpp"
#include "casty/remote/detail/remote_node.hpp"

namespace casty::detail {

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

}  // namespace casty::detail
