/// @file
/// The messages that casty sends to the subscribers of topics, and to the watchers of keys.
///
/// Includes cereal.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "casty/wire/codec.hpp"

namespace casty {

/// A subscriber may have missed messages. If its protocol accepts this report, it arrives after the
/// gap has ended, and before the next message. A node also publishes it on its event stream.
struct messages_missed {
  std::string name = {};  ///< of the topic or map
};

/// The value of a watched key: see `distributed_map::watch`.
template <class Key, class Value>
struct key_changed {
  Key key;
  std::optional<Value> value = {};  ///< empty: the key is absent
  bool follows_gap = false;         ///< the watcher may have missed earlier changes
};

template <>
struct schema<messages_missed> {
  static constexpr std::string_view name = "casty.messages_missed";
};

namespace detail {

// The name of a container is its description, which cannot be a part of another name.
template <class Key, class Value>
inline constexpr auto key_changed_text = [] {
  auto text = std::to_array("casty.key_changed_0000000000000000");
  std::uint64_t hash = (3 * wire::fingerprint_of_text(wire::label_of<Key>.name)) +
                       wire::fingerprint_of_text(wire::label_of<Value>.name);
  for (std::size_t at = text.size() - 2; hash != 0; hash /= 16) {
    text[at--] = "0123456789abcdef"[hash % 16];
  }
  return text;
}();

}  // namespace detail

/// With a name, it can be in the protocol of an entity or of a remote actor.
template <wire::detail::storable Key, wire::detail::storable Value>
struct schema<key_changed<Key, Value>> {
  static constexpr std::string_view name = detail::key_changed_text<Key, Value>.data();
};

}  // namespace casty
