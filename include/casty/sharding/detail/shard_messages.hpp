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
#include "casty/sharding/detail/delivery_codec.hpp"
#include "casty/sharding/detail/entity_ask.hpp"
#include "casty/sharding/detail/parcel_descriptor.hpp"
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
  char* next = text.data();
  for (const std::string_view part : {prefix, type}) {
    for (const char letter : part) {
      *next++ = letter;
    }
  }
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

/// The work of `entity_ref::send`.
template <class Protocol, class Message, class... Fields>
[[nodiscard]] pending_send send_routed(const actor_handle& shard, const std::string& id,
                                       Fields&&... fields) {
  constexpr auto tag = static_cast<std::uint16_t>(
      meta::index_of<messages_of<shard_messages<Protocol>>, routed<Message>>);
  const auto build = [&](void* storage) {
    detail::build_message<Message>(storage, std::forward<Fields>(fields)...);
  };
  const auto route = [&](void* storage) {
    ::new (storage) routed<Message>{unaddressed(sender_kind::unknown, local_sender()), id,
                                    detail::built<Message>(build)};
  };
  return {shard, detail::seal_with<routed<Message>>(shard, tag, route), send_target::shard};
}

/// Destroys a message that was sealed but not posted, and frees its envelope.
class discarded_at_end {
 public:
  explicit discarded_at_end(envelope* sealed) noexcept : sealed_(sealed) {}
  discarded_at_end(const discarded_at_end&) = delete;
  discarded_at_end& operator=(const discarded_at_end&) = delete;
  ~discarded_at_end();

 private:
  envelope* sealed_;
};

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

template <>
inline constexpr bool is_plain<casty::detail::shard_header> = true;

extern template struct message_transfer<casty::detail::shard_flush>;
extern template struct message_transfer<casty::detail::shard_flushed>;
extern template struct message_transfer<casty::detail::shard_call>;

template <class Message>
struct writer<casty::detail::routed<Message>> {
  static void write(output_archive& to, const void* erased) {
    const auto& value = *static_cast<const casty::detail::routed<Message>*>(erased);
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
    casty::detail::routed<Message> made{header, std::move(entity),
                                        casty::detail::decode_shared<Message>(from)};
    from.leave();
    return made;
  }
};

}  // namespace wire::detail

}  // namespace casty
