/// @file
/// Options of replication, which keeps the events of entities on several nodes.
#pragma once

#include <cstdint>
#include <optional>

#include "casty/core/duration.hpp"

namespace casty {

/// Missing values come from `[actors.TYPE.replication]` in the configuration, and then from
/// `[defaults.replication]`. If nodes differ, the strictest `replicas` and `min_acks` of the
/// running hosts apply.
struct replication_options {
  /// Copies besides the primary, up to 15; by default 0. A cluster with too few nodes has fewer.
  std::optional<std::uint32_t> replicas = {};
  /// The number of replicas that must have an event before its reply is sent; up to `replicas`.
  ///
  /// - Not set: a reply waits for all in-sync copies. Once three nodes host a type that has two or
  ///   more replicas, this is the same as 1. With fewer, the primary may continue alone.
  /// - 1 or more: the same, but with fewer in-sync replicas, messages wait and asks fail.
  /// - 0: a reply waits only for the primary's copy. A failover may lose the newest events.
  std::optional<std::uint32_t> min_acks = {};
  /// A write that has waited for this time fails, and may still take effect. Up to 55 s; 5 s.
  std::optional<duration> ack_timeout = {};
  /// Without `min_acks`: a primary continues when all its replicas have failed, however many nodes
  /// have hosted the type. The loss of its machine then loses acknowledged events. False.
  std::optional<bool> serves_alone = {};
};

}  // namespace casty
