/// @file
/// The messages between nodes: an opcode, 1 byte, and its contents.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "casty/core/error.hpp"
#include "casty/wire/bytes.hpp"

namespace casty::remote {

/// A flag in the first byte of a message that contains asks. Such a message ends with the numbers
/// of the asks, 8 bytes each, and their count, 4 bytes. So a node that cannot deliver the message
/// fails them with one `opcode::no_reply`, without reading the rest.
inline constexpr std::uint8_t has_asks = 0x80;

/// The numbers never change. `run` is the incarnation of the receiver; another incarnation ignores
/// the message. Actors and asks have the numbers of the receiver, unless they belong to the sender.
enum class opcode : std::uint8_t {
  tell = 1,             ///< run, actor, fingerprint, the message
  reply = 2,            ///< run, ask, the reply
  no_reply = 3,         ///< run, errc, numbers of the failed asks, 8 bytes each
  monitor = 4,          ///< run, actor: the sender has a ref to it
  down = 5,             ///< run, run of the sender, actor of the sender: it has stopped.
                        ///< If it has failed, errc and a text follow.
  lookup = 6,           ///< ask of the sender, path, protocol, fingerprints of its messages
  resolved = 7,         ///< run, ask, actor of the sender; name and text of differing schemas
  unresolved = 8,       ///< run, ask, errc
  schema = 9,           ///< fingerprint, name, description, and since release 0.8 the signature of
                        ///< its names: before the first message of the type
  schema_refused = 10,  ///< run, fingerprint, name, both descriptions, optionally an actor, and
                        ///< then optionally the name that has moved
  peer_lost = 11,       ///< run, last session of the receiver: the sender has lost the receiver
  goodbye = 12,         ///< run: the sender has terminated, and its refs are invalid
  dropped = 13,         ///< run, then for each message that a full mailbox has dropped: actor of
                        ///< the sender, fingerprint
  trace = 14,           ///< id of a trace, 16 bytes, and of a span: the context of the next `tell`.
                        ///< Flags other than 1 follow.
  failed = 15,          ///< run, errc, number of the failed ask, 8 bytes, the reason, and the
                        ///< facts: see failure_notice.hpp
  late = 16             ///< run, then for each late ask of the sender: its number, 8 bytes, its
                        ///< packed timeout, 2 bytes, and the microseconds that are left
};

[[nodiscard]] inline opcode kind_of(byte_view message) noexcept {
  return message.empty() ? opcode{}
                         : opcode{static_cast<std::uint8_t>(
                               std::to_integer<std::uint8_t>(message[0]) & ~has_asks)};
}
/// Removes the numbers of the asks from the end of a message.
///
/// @returns  Their bytes.
/// @throws   `casty::error` with corrupt.
[[nodiscard]] inline byte_view split_asks(byte_view& message) {
  if (message.empty() || (std::to_integer<std::uint8_t>(message[0]) & has_asks) == 0) {
    return {};
  }
  const byte_view tail = message.last(std::min(message.size(), sizeof(std::uint32_t)));
  const std::size_t bytes =
      wire::byte_reader(tail).read_number<std::uint32_t>() * sizeof(std::uint64_t);
  if (bytes > message.size() - tail.size()) {
    throw error(errc::corrupt, "a message has fewer bytes than asks");
  }
  message = message.first(message.size() - tail.size());
  const byte_view asks = message.last(bytes);
  message = message.first(message.size() - bytes);
  return asks;
}
/// Calls `visit` with the number of each ask.
template <class Visit>
void for_each_ask(byte_view asks, const Visit& visit) {
  for (wire::byte_reader reader(asks); reader.left() != 0;) {
    visit(reader.read_number<std::uint64_t>());
  }
}
/// Whether the first ask is the receipt of a send: see node_receipts.cpp.
[[nodiscard]] inline bool has_receipt(byte_view asks) noexcept {
  constexpr std::size_t bytes = sizeof(std::uint64_t);
  return asks.size() >= 2 * bytes &&
         std::ranges::equal(asks.first(bytes), asks.subspan(bytes, bytes));
}
inline void write_opcode(wire::byte_buffer& to, opcode kind) {
  to.append_number(static_cast<std::uint8_t>(kind));
}
inline void write_text(wire::byte_buffer& to, std::string_view text) {
  to.append_varint(text.size());
  to.append(text.data(), text.size());
}
[[nodiscard]] inline std::string read_text(wire::byte_reader& from) {
  std::string text(from.read_count(), '\0');
  from.read(text.data(), text.size());
  return text;
}

}  // namespace casty::remote
