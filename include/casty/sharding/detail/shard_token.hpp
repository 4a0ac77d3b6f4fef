/// @file
/// The state that a shard shares with its entities.
#pragma once

#include <atomic>
#include <cstdint>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

/// The fencing token of an entity, and whether its shard is closing.
struct shard_token : fencing_token {
  using fencing_token::fencing_token;

  [[nodiscard]] sender_kind kind_of_entities() const noexcept {
    return is_closing.load(std::memory_order_relaxed) ? sender_kind::closing_entity
                                                      : sender_kind::entity;
  }

  std::atomic<bool> is_closing = false;
  std::atomic<bool> is_released = false;  // a hand-off has let the next owner begin
  std::atomic<bool> is_retired = false;  // the shard has moved, or has a newer token
  bool follows_failure = false;          // see `wake_host`
  std::uint64_t member = 0;              // its owner
};

}  // namespace casty::detail
