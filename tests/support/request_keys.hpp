/// @file
/// The key that a request of `once_for` gets at its sender.
#pragma once

#include "casty/sharding/detail/request_route.hpp"

namespace support {

template <class Message>
[[nodiscard]] casty::detail::request_key with_fields(casty::detail::request_key key,
                                                     const Message& request) {
  return casty::detail::with_hash(
      key, casty::detail::hash_first_fields<Message>(&request, casty::detail::all_fields),
      casty::wire::fingerprint_of<Message>);
}

}  // namespace support
