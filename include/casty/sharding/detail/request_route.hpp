/// @file
/// Sends the requests of `exactly_once` and `once_for`, to an entity ref or to the name of a type.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/runtime/context.hpp"
#include "casty/sharding/detail/compared_fields.hpp"
#include "casty/sharding/detail/entity_ask.hpp"
#include "casty/sharding/detail/retry_descriptor.hpp"
#include "casty/sharding/detail/shard_messages.hpp"

namespace casty {

// diagnostic
/// Diagnostic for an ask with `exactly_once` whose request cannot be copied. It is copied for each
/// attempt. A request with serialization functions of its own counts as one that cannot be copied.
template <class Request>
struct exactly_once_needs_a_request_that_can_be_copied : detail::diagnostic {
  static_assert(detail::is_free_of<exactly_once_needs_a_request_that_can_be_copied>,
                "casty::exactly_once: the request cannot be copied for a retry; use a struct with "
                "copyable fields and without serialization functions of its own");
};

// diagnostic
/// Diagnostic for an ask with `exactly_once` whose reply cannot be serialized. The entity stores
/// it.
template <class Reply>
struct exactly_once_needs_a_reply_that_can_be_stored : detail::diagnostic {
  static_assert(detail::is_free_of<exactly_once_needs_a_reply_that_can_be_stored>,
                "casty::exactly_once: the entity cannot store this reply; use a serializable type "
                "without refs or sources");
};

namespace detail {

struct shard_protocol;

/// A type of entities, which each system looks up for itself.
struct named_type {
  std::string_view name = {};
  const void* protocol_key = nullptr;
  shard_protocol (*protocol)() = nullptr;  // for a client that opens the type
};

/// One of `shard` and `type` is set.
struct request_route {
  std::string id;
  duration deadline;
  actor_handle shard = {};
  named_type type = {};
};

/// Null if the system does not use the type, or still opens it.
///
/// @throws  `casty::error` with bad_argument if the system is not a node.
[[nodiscard]] actor_handle find_named_shard(system_services* system, const named_type& type,
                                            std::string_view id);
/// The shard of the route, or else the result of `find_named_shard`.
[[nodiscard]] actor_handle shard_of_route(system_services* system, const request_route& route);

/// How one request is sent.
struct request_sending {
  system_services* system;
  const request_route* route;
  actor_handle shard;  // the result of `shard_of_route`
  request_key key;     // without a hash for `exactly_once`
  sender_kind sender;
};
/// Gives the ask the deadline of the route, and sends the request, which it moves from.
void send_repeated(ask_state* ask, const request_sending& sending, const retry_descriptor& type,
                   void* request);

/// Sets the hash of the key.
///
/// @throws  `casty::error` with bad_argument unless `key` has 1 to 255 bytes.
[[nodiscard]] request_key key_of_caller(std::string_view key);

/// Completes a key with the schema and the hash of its request.
[[nodiscard]] inline request_key with_hash(request_key key, const hashed_fields& fields,
                                           std::uint64_t fingerprint) noexcept {
  key.schema = fields.schema(fingerprint);
  key.fields = fields.hash;
  return key;
}

[[nodiscard]] inline system_services* system_of_asker(system_services* asker) noexcept {
  return asker;
}
[[nodiscard]] inline system_services* system_of_asker(cell* asker) noexcept {
  return detail::system_of(asker);
}

/// @param key  Without a hash for `exactly_once`.
template <template <class> class Ask, class Protocol, class Message, class Asker, class... Fields>
[[nodiscard]] auto ask_repeated(Asker* asker, const request_route& route, const request_key& key,
                                Fields&&... fields) {
  if constexpr (!can_be_copied<Message>) {
    exactly_once_needs_a_request_that_can_be_copied<Message>::see();
    return ask_access::make<refused<Ask, Message>>(nullptr);
  } else if constexpr (!can_be_repeated<Message>) {
    exactly_once_needs_a_reply_that_can_be_stored<reply_of<Message>>::see();
    return ask_access::make<refused<Ask, Message>>(nullptr);
  } else {
    system_services* const system = detail::system_of_asker(asker);
    const actor_handle shard = detail::shard_of_route(system, route);
    const auto send = [&](ask_state* ask, Message&& request) {
      detail::send_repeated(ask, {system, &route, shard, key, detail::kind_of_asker(asker)},
                            retry_descriptor_of<Protocol, Message>, __builtin_addressof(request));
    };
    return detail::ask_entity<Ask, Message>(asker, shard, route.id, send,
                                            std::forward<Fields>(fields)...);
  }
}

}  // namespace detail

}  // namespace casty
