/// @file
/// Opens an ask to an entity, and constructs its request from fields or by a lambda.
#pragma once

#include <new>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/runtime/ask.hpp"

namespace casty {

template <class Message>
struct shard_envelope;

// diagnostic
/// Diagnostic for an ask to a `sharded_ref` whose lambda does not name the entity. Ask
/// `accounts[id]`, or return `shard_envelope{id, request}`.
template <class Returned>
struct lambda_makes_no_shard_envelope : detail::diagnostic {
  static_assert(detail::is_free_of<lambda_makes_no_shard_envelope>,
                "casty::ask: the lambda does not name the entity; ask one entity, such as "
                "accounts[id], or return shard_envelope{id, request}");
};

}  // namespace casty

namespace casty::detail {

/// The failure of an ask of this thread that is not sent: its node leaves the cluster, or is a
/// client with too many open asks. Otherwise `errc{}`.
[[nodiscard]] errc refusal_at_once(const system_services* asker) noexcept;
[[nodiscard]] constexpr errc refusal_at_once(const cell* /*asker*/) noexcept { return {}; }

/// Replaces the receiver of an ask whose request has not been sent, for the text of errors.
void name_receiver(ask_state* ask, const actor_handle& shard) noexcept;

// Returns the message that `build` constructs in the given storage.
template <class Message, class Build>
[[nodiscard]] Message built(const Build& build) {
  struct holder {
    alignas(Message) unsigned char storage[sizeof(Message)];
    Message* made = nullptr;
    ~holder() {
      if (made != nullptr) {
        made->~Message();
      }
    }
  } held;
  build(static_cast<void*>(held.storage));
  held.made = std::launder(reinterpret_cast<Message*>(held.storage));
  return std::move(*held.made);
}

// Takes the place of the fields of a request if a lambda constructs it.
template <class Make>
struct request_lambda {
  Make& make;
};
template <class Make>
inline constexpr bool is_destroyed_twice<request_lambda<Make>> = is_destroyed_twice<Make>;

template <class Message, class Reply, class Make>
[[nodiscard]] Message entity_request(reply_to<Reply>& reply, request_lambda<Make>&& lambda) {
  return lambda.make(any_reply(reply_access::ask_of(reply)));
}
template <class Message, class Reply, class... Fields>
[[nodiscard]] Message entity_request(reply_to<Reply>& reply, Fields&&... fields) {
  constexpr unsigned leading = reply_at<Message>;
  constexpr unsigned trailing = sizeof...(Fields);
  if constexpr (trailing < leading) {
    fields_before_reply_to_are_missing<Message>::see();
    __builtin_unreachable();
  } else {
    meta::argument_pack<std::make_integer_sequence<unsigned, trailing>, Fields...> pack{
        {std::forward<Fields>(fields)}...};
    return detail::built<Message>([&](void* storage) {
      detail::build_request<Message>(storage, std::make_integer_sequence<unsigned, leading>{},
                                     std::make_integer_sequence<unsigned, trailing - leading>{},
                                     pack, std::move(reply));
    });
  }
}

// Opens an ask, and passes the request to `send`. `Sent` is `Message`, or its `shard_envelope`.
template <template <class> class Ask, class Message, class Sent = Message, class Asker, class Send,
          class... Fields>
[[nodiscard]] auto ask_entity(Asker* asker, const actor_handle& shard, std::string_view id,
                              const Send& send, Fields&&... fields) {
  using reply_type = reply_of<Message>;
  static_assert(alignof(reply_type) <= block_unit,
                "casty: a reply is aligned to more than 64 bytes");
  ask_state* const block =
      detail::open_ask(asker, entity_reply_operations_of<reply_type, Message>, shard);
  detail::name_entity(block, id);
  awaitable_with<Ask<reply_type>, Fields...> made = ask_access::make<Ask<reply_type>>(block);
  reply_to<reply_type> reply = reply_access::make<reply_type>(block);
  if (const errc refusal = detail::refusal_at_once(asker); refusal != errc{}) [[unlikely]] {
    reply_access::fail(reply, refusal);
    return made;
  }
  send(block, detail::entity_request<Sent>(reply, std::forward<Fields>(fields)...));
  return made;
}

// Asks `ref` with the request that `make` returns, or reports why it is not one.
template <template <class> class Ask, class Message, class Ref, class Asker, class Make>
[[nodiscard]] auto ask_entity_with_lambda(const Ref& ref, Asker* asker, Make& make) {
  if constexpr (has_uncountable_fields<Message>) {
    return detail::ask_with_fields<Ask, Message>();
  } else if constexpr (can_ask<Message, typename Ref::entity_protocol>) {
    return ref.template ask_from<Ask, Message>(asker, request_lambda<Make>{make});
  } else {
    lambda_makes_no_request_of<typename Ref::entity_protocol, Message>::see();
    return ask_access::make<refused<Ask, Message>>(nullptr);
  }
}

template <class Make>
using made_by = std::invoke_result_t<Make&, any_reply>;

template <class Type>
inline constexpr bool is_shard_envelope = false;
template <class Message>
inline constexpr bool is_shard_envelope<shard_envelope<Message>> = true;

}  // namespace casty::detail
