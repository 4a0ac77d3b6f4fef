/// @file
/// The rules for shards with two histories: which one runs, and when the other one goes.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "replication/local_copy.hpp"
#include "replication/stream_context.hpp"

namespace casty::replication {

/// A history that should run instead of the current one.
struct rival_history {
  std::uint64_t number = 0;  // 0: there is none
  bool is_ordered = false;   // by an operator; otherwise the current one has begun by mistake
};

/// For the owner of the shard.
[[nodiscard]] rival_history rival_of(const stream_context& context, std::uint32_t shard);

/// Deletes the histories that an operator has discarded, or that are a part of the running one. A
/// damaged copy stays until its successor has caught up, and is not a history before that.
///
/// @param copies  Those that have histories.
/// @returns       The others.
[[nodiscard]] std::vector<cluster::side_history> review_histories(
    stream_context& context, std::span<local_copy* const> copies);

}  // namespace casty::replication
