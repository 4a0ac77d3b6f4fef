/// @file
/// The actor that delays the deletions of one part on this node, until its projections have handled
/// the events (decision 100).
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

/// It waits in memory. If it is lost, the next snapshot of the entity deletes its events, too.
struct deletion_request {
  std::weak_ptr<const detail::shard_token> token;
  std::uint64_t epoch;  // the sequence number is valid only in this one
  std::string entity;
  std::uint64_t sequence;
};

/// See `wake_host::prepare_erasure`.
struct erasure_request {
  std::string id;
  std::uint64_t erased_at;
  casty::reply_to<journal_status> reply_to;
};

struct deletion_requests : protocol<deletion_request, erasure_request> {};

[[nodiscard]] actor_ref<deletion_requests> spawn_deletion_gate(std::shared_ptr<type_storage> type,
                                                               std::uint32_t part);

}  // namespace casty::sharding
