/// @file
/// Sends the requests of `exactly_once` and `once_for`, to an entity ref or to the name of a type.
///
/// Includes cereal.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/runtime/context.hpp"
#include "casty/sharding/detail/compared_fields.hpp"
#include "casty/sharding/detail/entity_ask.hpp"
#include "casty/sharding/detail/typed_request.hpp"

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
/// For a request that has found no shard. A client opens the type; a member fails the request.
void start_named_request(system_services* system, const named_type& type,
                         std::unique_ptr<repeated_request> request);

/// Sets the hash of the key.
///
/// @throws  `casty::error` with bad_argument unless `key` has 1 to 255 bytes.
[[nodiscard]] request_key key_of_caller(std::string_view key);

/// Completes a key with the schema and the hash of its request.
template <class Message>
[[nodiscard]] request_key with_fields(request_key key, const Message& request) {
  const hashed_fields fields =
      detail::hash_first_fields<Message>(__builtin_addressof(request), all_fields);
  key.schema = fields.schema(wire::fingerprint_of<Message>);
  key.fields = fields.hash;
  return key;
}

[[nodiscard]] inline system_services* system_of_asker(system_services* asker) noexcept {
  return asker;
}
[[nodiscard]] inline system_services* system_of_asker(cell* asker) noexcept {
  return detail::system_of(asker);
}

/// @param key  A `request_key`; null, or one without a hash, for `exactly_once`.
template <template <class> class Ask, class Protocol, class Message, class Asker, class Key,
          class... Fields>
[[nodiscard]] auto ask_repeated(Asker* asker, const request_route& route, const Key& key,
                                Fields&&... fields) {
  if constexpr (!can_be_copied<Message>) {
    exactly_once_needs_a_request_that_can_be_copied<Message>::see();
    return ask_access::make<refused<Ask, Message>>(nullptr);
  } else if constexpr (!can_be_repeated<Message>) {
    exactly_once_needs_a_reply_that_can_be_stored<reply_of<Message>>::see();
    return ask_access::make<refused<Ask, Message>>(nullptr);
  } else {
    const actor_handle shard =
        route.type.protocol == nullptr
            ? route.shard
            : detail::find_named_shard(detail::system_of_asker(asker), route.type, route.id);
    const auto send = [&](ask_state* ask, Message&& request) {
      detail::set_timeout(ask, route.deadline);
      request_key complete;
      if constexpr (std::is_same_v<Key, request_key>) {
        complete = (key.high | key.low) == 0 ? key : detail::with_fields(key, request);
      }
      std::unique_ptr<repeated_request> sent(
          new typed_request<Protocol, Message>(route.id, std::move(request), route.deadline));
      sent->sender = detail::kind_of_asker(asker);
      sent->key = complete;
      sent->is_urgent = marked_urgent<Message>;
      sent->is_ordinary = route.type.protocol != nullptr && !marked_urgent<Message>;
      if (shard.actor != nullptr) {
        detail::start_request(shard, std::move(sent));
      } else {
        detail::start_named_request(detail::system_of_asker(asker), route.type, std::move(sent));
      }
    };
    return detail::ask_entity<Ask, Message>(asker, shard, route.id, send,
                                            std::forward<Fields>(fields)...);
  }
}

}  // namespace detail

}  // namespace casty
