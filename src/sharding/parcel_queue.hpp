/// @file
/// Queues of messages that wait in a shard actor.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::sharding {

using detail::parcel_ptr;
using detail::sender_kind;
using detail::shard_header;
using detail::shard_parcel;

/// The hand-off of the sender's shard waits for the reply to this message.
[[nodiscard]] inline bool is_blocking(const shard_parcel& parcel) noexcept {
  return parcel.header.sender == sender_kind::closing_entity;
}
/// An ask that is not repeated if it fails.
[[nodiscard]] inline bool is_plain_ask(const shard_header& header) noexcept {
  return header.sender != sender_kind::unknown && header.request == 0;
}
/// The sender learns nothing of its loss.
[[nodiscard]] inline bool is_tell(const shard_header& header) noexcept {
  return header.sender == sender_kind::unknown && header.request == 0;
}

/// Neither a flush, nor a message with which casty itself wakes an entity.
[[nodiscard]] inline bool is_tell_of_program(const parcel_ptr& parcel) noexcept {
  return is_tell(parcel->header) && parcel->flush == 0 && !parcel->is_quiet;
}

using parcel_queue = std::deque<parcel_ptr>;
/// For the messages of one entity. An empty `parcel_queue` would take 650 bytes.
using parcel_list = std::vector<parcel_ptr>;
/// The most messages that wait in a queue for the end of a fault. Further ones become dead letters.
inline constexpr std::size_t waiting_max = 10'000;

}  // namespace casty::sharding
