/// @file
/// Finds twins: two messages of a protocol that have the same name and the same fields. Outside of
/// their process, nothing tells them apart.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "casty/core/detail/warning.hpp"
#include "casty/meta/type_list.hpp"
#include "casty/wire/codec.hpp"

namespace casty {

/// Warning for two messages that another node or a journal cannot tell apart.
template <class First, class Second>
struct two_messages_of_one_name {
  template <class...>
  [[deprecated(
      "casty::protocol: two messages have the same name and the same fields, so both fail with "
      "schema_mismatch if they are sent to another node or stored; give each one its own name in "
      "casty::schema, also each instance of a template")]]
  static constexpr void warning() {}
};

namespace wire::detail {

struct twin_positions {
  unsigned first = 0;
  unsigned second = 0;  // 0: there are none
};

template <std::size_t Count>
consteval twin_positions find_twins(const std::array<std::uint64_t, Count>& fingerprints) {
  // A hash table with linear probing, so that the work grows linearly. 0 is a free entry.
  std::array<unsigned, (2 * Count) + 1> positions = {};
  for (unsigned at = 0; at < Count; ++at) {
    std::size_t place = fingerprints[at] % positions.size();
    for (; positions[place] != 0; place = (place + 1) % positions.size()) {
      if (fingerprints[positions[place] - 1] == fingerprints[at]) {
        return {positions[place] - 1, at};
      }
    }
    positions[place] = at + 1;
  }
  return {};
}

/// The first pair among messages that all can be sent.
template <class Messages>
inline constexpr twin_positions twins_in = {};
template <class... Messages>
inline constexpr twin_positions twins_in<meta::type_list<Messages...>> =
    detail::find_twins<sizeof...(Messages)>({fingerprint_of<Messages>...});

template <class Messages>
constexpr void warn_of_twins() noexcept {
  if constexpr (constexpr twin_positions found = twins_in<Messages>; found.second != 0) {
    casty::detail::warn<two_messages_of_one_name<meta::at<Messages, found.first>,
                                                 meta::at<Messages, found.second>>>();
  }
}

// The name comes first, because it costs no examination of the other message's fields.
template <class Other, class Message>
concept is_twin_of = !__is_same(Other, Message) && bears_a_name<Other> && has_a_name<Other> &&
                     label_name_of<Other> == label_name_of<Message> && sendable<Other> &&
                     fingerprint_of<Other> == fingerprint_of<Message>;

template <class Message, class Other>
constexpr bool warn_if_twin() noexcept {
  if constexpr (is_twin_of<Other, Message>) {
    casty::detail::warn<two_messages_of_one_name<Other, Message>>();
  }
  return true;
}

/// For a single message that is stored. The other ones need not be serializable.
template <class Message, class... Others>
constexpr void warn_of_twin(meta::type_list<Others...> /*protocol*/) noexcept {
  [[maybe_unused]] const bool checked[] = {true, detail::warn_if_twin<Message, Others>()...};
}

}  // namespace wire::detail

}  // namespace casty
