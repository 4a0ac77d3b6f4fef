/// @file
/// The wake list: a child of a shard actor that stores when its entities have work, wakes them, and
/// sends their deliveries. entity_messages.hpp has the rules.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "casty/core/behavior.hpp"
#include "sharding/wake/courier.hpp"

namespace casty::sharding {

struct shard_type;

struct work_announced {
  std::string entity;
  detail::announcement announced;
};
/// See `wake_host::found_work`.
struct work_found {
  std::string entity;
};
/// See `wake_host::dropped`.
struct delivery_dropped {
  std::string entity;
  detail::delivery_number number;
};
/// Lets the list recover, write and wake, as far as that is due.
struct wake_review {};
struct wake_requests
    : protocol<work_announced, work_found, courier::attempt, delivery_dropped, wake_review> {};

/// The actor needs the token of the shard.
[[nodiscard]] detail::behavior_base wake_list_behavior(std::shared_ptr<const shard_type> type,
                                                       std::uint32_t shard);

}  // namespace casty::sharding
