/// @file
/// The actors that subscribe to topics or watch keys, without their types.
///
/// Includes cereal.
#pragma once

#include <optional>

#include "casty/core/ref.hpp"
#include "casty/ddata/detail/data_types.hpp"
#include "casty/ddata/subscription.hpp"

namespace casty::detail {

struct data_change {
  byte_view key;
  data_outcome outcome;
  bool follows_gap;
};

struct data_subscriber {
  actor_handle actor = {};  // narrowed to the message
  envelope* (*seal)(const actor_handle& to, data_change& change) = nullptr;
  std::optional<actor_ref<messages_missed>> gaps_to = {};
};

template <class Message>
[[nodiscard]] envelope* seal_published(const actor_handle& to, data_change& change) {
  return ref_access::seal<Message>(
      to, detail::decode_value<Message>(*change.outcome.label, change.outcome.value, true));
}

template <class Key, class Value>
[[nodiscard]] envelope* seal_changed(const actor_handle& to, data_change& change) {
  return ref_access::seal<key_changed<Key, Value>>(
      to, {detail::decode_value<Key>(wire::label_of<Key>, change.key, false),
           detail::value_in<Value>(change.outcome), change.follows_gap});
}

template <class Message, class Protocol>
[[nodiscard]] data_subscriber subscriber_of(const actor_ref<Protocol>& actor,
                                            decltype(data_subscriber::seal) seal) {
  data_subscriber made{ref_access::get(actor_ref<Message>(actor)), seal};
  if constexpr (accepts<Protocol, messages_missed>) {
    made.gaps_to.emplace(actor);
  }
  return made;
}

}  // namespace casty::detail
