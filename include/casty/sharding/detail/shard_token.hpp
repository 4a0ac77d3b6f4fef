/// @file
/// The state that a shard shares with its entities.
#pragma once

#include <atomic>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

struct cell;
struct system_services;

/// The fencing token of an entity, and whether its shard is closing.
struct shard_token : fencing_token {
  using fencing_token::fencing_token;

  [[nodiscard]] sender_kind kind_of_entities() const noexcept {
    return is_closing.load(std::memory_order_relaxed) ? sender_kind::closing_entity
                                                      : sender_kind::entity;
  }

  std::atomic<bool> is_closing = false;
};

/// @thread  The asker's.
[[nodiscard]] sender_kind kind_of_asker(const cell* asker) noexcept;
[[nodiscard]] inline sender_kind kind_of_asker(const system_services* /*asker*/) noexcept {
  return sender_kind::not_an_entity;
}

}  // namespace casty::detail
