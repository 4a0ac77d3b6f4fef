/// @file
/// The actor that deletes the long histories of one type on this node, a few batches at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

enum class deletion_cause : std::uint8_t {
  snapshot,  ///< or a checkpoint; the projections that run now have handled the events
  erasure,   ///< does not wait for projections
};

/// It waits in memory, and ends with a failure of the journal or a move of the shard. An erased
/// entity repeats it. Otherwise the next snapshot deletes the remaining events, too.
struct deletion_order {
  std::weak_ptr<const detail::shard_token> token;
  std::uint32_t shard;
  std::uint64_t epoch;  // the sequence number is valid only in this one
  std::string entity;
  std::uint64_t sequence;
  deletion_cause cause;
  std::optional<journal> own_journal;  // if the events are not in the store of the shard
};

[[nodiscard]] detail::actor_handle spawn_event_deleter(std::shared_ptr<type_storage> type);

}  // namespace casty::sharding
