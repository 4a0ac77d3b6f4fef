/// @file
/// The typed part of a stream of server-sent events: it registers a watcher with an entity, and
/// sends one read. The rest is compiled once.
#pragma once

#include <memory>
#include <utility>

#include "casty/sharding/watching.hpp"
#include "casty/wire/detail/reply_member.hpp"

namespace casty::detail {

/// Receives the result of each read, and returns the message with which the watcher continues.
///
/// @thread  The thread of the watcher.
class http_readings {
 public:
  [[nodiscard]] virtual watch_reading succeed(byte_view reply) = 0;
  /// Call it in a handler of the exception.
  [[nodiscard]] virtual watch_reading fail() = 0;

 protected:
  ~http_readings() = default;
};

struct http_watch_call {
  actor_context<entity_watcher>& watcher;
  const request_route& route;
  actor_handle shard;  // null until the system uses the type
  std::shared_ptr<http_readings> readings;
};

/// Throws if the decoded message has left some of the bytes unread.
void check_fields_are_read(wire::input_archive& fields);

/// If `call` is null, the function only checks that the fields can be decoded.
using http_watch = void (*)(wire::input_archive& fields, const http_watch_call* call);

template <class Protocol, class Message>
void watch_and_read(wire::input_archive& fields, const http_watch_call* call) {
  using reply_type = reply_of<Message>;
  Message message = wire::detail::maker<Message>::make(fields);
  if (call == nullptr) {
    detail::check_fields_are_read(fields);
    return;
  }
  const auto watcher = call->watcher.self();
  if (call->shard.actor != nullptr) {
    entity_access::in_shard<Protocol>(call->shard, call->route.id).tell(watched<Message>{watcher});
  }
  auto addressed = [&message](any_reply reply) {
    wire::detail::reply_member(message) = reply_to<reply_type>(reply);
    return std::move(message);
  };
  pending<reply_type> asked = detail::ask_repeated<pending, Protocol, Message>(
      ref_access::get(watcher).actor, call->route, {},
      request_lambda<decltype(addressed)>{addressed});
  call->watcher.pipe_to_self(std::move(asked), [to = call->readings](result<reply_type> reply) {
    try {
      const wire::detail::sorted_tables sorted;
      wire::byte_buffer bytes;
      wire::encode_stored(bytes, reply.value());
      return to->succeed(bytes.view());
    } catch (...) {
      return to->fail();
    }
  });
}

/// Null unless the protocol lists `watched<Message>`.
template <class Protocol, class Message>
[[nodiscard]] constexpr http_watch watch_of() noexcept {
  if constexpr (accepts<Protocol, watched<Message>>) {
    return &detail::watch_and_read<Protocol, Message>;
  } else {
    return nullptr;
  }
}

}  // namespace casty::detail
