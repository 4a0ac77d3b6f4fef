/// @file
/// The messages of shard actors: to each other, and from their node.
///
/// Includes cereal.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/sharding/detail/entity_list.hpp"
#include "casty/sharding/detail/request_reply.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"
#include "casty/sharding/detail/shard_requests.hpp"
#include "casty/wire/schema.hpp"

namespace casty {

namespace detail {

// Messages from the node.
struct self_update {
  std::uint64_t self;
};
struct lease_update {
  bool is_valid;
};
struct members_update {
  member_list members;
};
struct removed_peer {
  std::uint64_t member;
};
struct shard_move_request {
  std::uint64_t epoch;
  std::uint64_t to;
};
struct refused_release {
  std::uint64_t epoch;
};
// Messages from the shard actor itself, and from its entities.
struct entity_end {
  std::string id;
  std::uint64_t run;
};
struct idle_entity {
  std::string id;
  std::uint64_t run;
};
struct busy_entity {
  std::string id;
  std::uint64_t run;
};
struct passivation {
  any_ref entity;
};
struct found_peer {
  std::uint64_t member;
  any_ref actor;
};
struct lost_peer {
  std::uint64_t member;
  any_ref actor;
};
struct shard_wakeup {
  shard_timer timer;
};
// The reply of the entity list.
struct listed_entities {
  list_request request;
  result<std::vector<std::string>> ids;
};
// From an asker on this node.
struct new_request {
  std::unique_ptr<repeated_request> request;
};
struct ended_attempt {
  std::uint64_t request;
  errc failure;  // `errc{}`: there was a reply
};

/// The messages that shard actors of different nodes send to each other.
template <class Protocol, class Messages = messages_of<Protocol>>
struct shard_traffic;
template <class Protocol, class... Messages>
struct shard_traffic<Protocol, meta::type_list<Messages...>>
    : protocol<shard_flush, shard_flushed, routed<Messages>...> {};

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
};

/// The messages of a shard actor from its own node.
using shard_events = meta::type_list<self_update, lease_update, shard_owner, members_update,
                                     removed_peer, shard_move_request, refused_release, entity_end,
                                     idle_entity, busy_entity, passivation, found_peer, lost_peer,
                                     shard_wakeup, listed_entities, new_request, ended_attempt>;

/// All messages of a shard actor. Those of other nodes are the first ones, so refs to them convert
/// at no cost.
template <class Protocol, class Messages = messages_of<Protocol>, class Events = shard_events>
struct shard_messages;
template <class Protocol, class... Messages, class... Events>
struct shard_messages<Protocol, meta::type_list<Messages...>, meta::type_list<Events...>>
    : protocol<shard_flush, shard_flushed, routed<Messages>..., Events...> {};

}  // namespace detail

template <class Message>
struct schema<detail::routed<Message>> : detail::shard_schema<Message> {};
template <class Protocol, class Messages>
struct schema<detail::shard_traffic<Protocol, Messages>> : detail::shard_schema<Protocol> {};

namespace detail {

template <class Protocol, class Message>
class parcel_of final : public shard_parcel {
 public:
  explicit parcel_of(routed<Message>&& from)
      : shard_parcel(from.header), id_(std::move(from.entity)), message_(std::move(from.message)) {}

  [[nodiscard]] const std::string& entity() const noexcept override { return id_; }
  void deliver(const actor_handle& entity) override {
    if constexpr (can_be_repeated<Message>) {
      if (header.request != 0) {
        detail::post_identified({{header.origin, header.request, header.request - header.older},
                                 &request_reply<Message>::operations},
                                seal_for(entity));
        return;
      }
    }
    ref_access::make<Protocol>(entity).tell(std::move(message_));
  }
  void send(const actor_handle& peer) override {
    ref_access::make<shard_traffic<Protocol>>(peer).tell(
        routed<Message>{header, std::move(id_), std::move(message_)});
  }
  void drop(const actor_handle& shard, dead_letter_reason reason) override {
    detail::drop_unsent(ref_access::seal<Message>(shard, std::move(message_)), reason);
  }

 private:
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
