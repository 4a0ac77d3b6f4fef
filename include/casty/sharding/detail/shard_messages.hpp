/// @file
/// The messages of shard actors: to each other, and from their node.
///
/// Includes cereal.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "casty/actor.hpp"
#include "casty/core/detail/shared_function.hpp"
#include "casty/remote/detail/protocol_descriptor.hpp"
#include "casty/sharding/detail/heap_bytes.hpp"
#include "casty/sharding/detail/request_reply.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"
#include "casty/wire/schema.hpp"

namespace casty {

namespace sharding {
class shard_runner;
}  // namespace sharding

namespace detail {

/// A message to a shard actor from its own node: a call that the actor makes in its turn.
struct shard_event {
  shared_function<void(sharding::shard_runner&)> call;
};

/// The messages that shard actors of different nodes send to each other.
template <class Protocol, class Messages = messages_of<Protocol>>
struct shard_traffic;
template <class Protocol, class... Messages>
struct shard_traffic<Protocol, meta::type_list<Messages...>>
    : protocol<shard_flush, shard_flushed, shard_call, routed<Messages>...> {};

// The name of a type between nodes, from the name of `Type`.
template <class Type>
inline constexpr auto shard_text = [] {
  constexpr std::string_view prefix = "shard:";
  constexpr std::string_view type = wire::detail::name<Type>();
  std::array<char, prefix.size() + type.size()> text = {};
  std::copy(type.begin(), type.end(), std::copy(prefix.begin(), prefix.end(), text.begin()));
  return text;
}();
template <class Type>
struct shard_schema {
  static constexpr std::string_view name{shard_text<Type>.data(), shard_text<Type>.size()};
  static constexpr bool is_derived_name = !requires { schema<Type>::name; };
};

/// The first messages of a shard actor. Their positions do not depend on the protocol, so compiled
/// code can send and handle them.
struct common_shard_messages : protocol<shard_flush, shard_flushed, shard_call, shard_event> {};

/// All messages of a shard actor.
template <class Protocol, class Messages = messages_of<Protocol>>
struct shard_messages;
template <class Protocol, class... Messages>
struct shard_messages<Protocol, meta::type_list<Messages...>>
    : protocol<shard_flush, shard_flushed, shard_call, shard_event, routed<Messages>...> {};

/// Write and read the beginning of a `routed`: all but its message.
void begin_routed(wire::output_archive& to, const shard_header& header, const std::string& entity);
void begin_routed(wire::input_archive& from, shard_header& header, std::string& entity);

}  // namespace detail

template <class Message>
struct schema<detail::routed<Message>> : detail::shard_schema<Message> {};
template <class Protocol, class Messages>
struct schema<detail::shard_traffic<Protocol, Messages>> : detail::shard_schema<Protocol> {};

// The parts of the codec that do not depend on the protocol are compiled once. The bytes are those
// of any struct with these fields.
namespace wire::detail {

extern template struct message_transfer<casty::detail::shard_flush>;
extern template struct message_transfer<casty::detail::shard_flushed>;
extern template struct message_transfer<casty::detail::shard_call>;

template <class Message>
struct writer<casty::detail::routed<Message>> {
  static void write(output_archive& to, const casty::detail::routed<Message>& value) {
    casty::detail::begin_routed(to, value.header, value.entity);
    to(value.message);
    to.leave();
  }
};
template <class Message>
struct maker<casty::detail::routed<Message>> {
  static casty::detail::routed<Message> make(input_archive& from) {
    casty::detail::shard_header header;
    std::string entity;
    casty::detail::begin_routed(from, header, entity);
    casty::detail::routed<Message> made{header, std::move(entity), maker<Message>::make(from)};
    from.leave();
    return made;
  }
};

}  // namespace wire::detail

namespace detail {

template <class Protocol, class Message>
class parcel_of final : public shard_parcel {
 public:
  explicit parcel_of(routed<Message>&& from)
      : shard_parcel(from.header), id_(std::move(from.entity)), message_(std::move(from.message)) {
    if (detail::carries_key(header)) [[unlikely]] {
      key = detail::take_key(id_);
    }
  }

  [[nodiscard]] const std::string& entity() const noexcept override { return id_; }
  void deliver(const actor_handle& entity) override {
    if (const identified_request request = identity(); request.operations != nullptr) {
      detail::post_identified(request, seal_for(entity));
    } else {
      detail::post_message(entity, seal_for(entity));
    }
  }
  [[nodiscard]] const ask_state* ask() const noexcept override {
    if constexpr (has_visible_ask<Message>) {
      if (header.sender != sender_kind::unknown) {
        return reply_access::ask_of(detail::reply_field(message_));
      }
    }
    return nullptr;
  }
  void deliver_ask(const actor_handle& entity, const std::shared_ptr<ask_queue>& queue) override {
    if constexpr (has_visible_ask<Message>) {
      const identified_request request = identity();
      detail::post_ask(request, seal_for(entity), queue);
    }
  }
  [[nodiscard]] std::size_t bytes() const noexcept override {
    return sizeof(*this) + id_.size() + detail::heap_bytes(message_);
  }
  void send(const actor_handle& peer) override {
    if (detail::carries_key(header)) [[unlikely]] {
      detail::append_key(id_, key);
    }
    ref_access::make<shard_traffic<Protocol>>(peer).tell(
        routed<Message>{header, std::move(id_), std::move(message_)});
  }
  void drop(const actor_handle& shard, dead_letter_reason reason) override {
    detail::drop_unsent(ref_access::seal<Message>(shard, std::move(message_)), reason);
  }

 private:
  [[nodiscard]] identified_request identity() const noexcept {
    if constexpr (can_be_repeated<Message>) {
      if (header.request != 0) {
        return {{header.origin, header.request, header.request - header.older},
                &request_reply<Message>::operations,
                ask(),
                key};
      }
    }
    return {.ask = ask()};
  }
  [[nodiscard]] envelope* seal_for(const actor_handle& entity) {
    constexpr unsigned position = meta::index_of<messages_of<Protocol>, Message>;
    return detail::seal_with<Message>(
        entity, static_cast<std::uint16_t>(position),
        [&](void* storage) { ::new (storage) Message(std::move(message_)); });
  }

  std::string id_;
  Message message_;
};

}  // namespace detail

}  // namespace casty
