/// @file
/// Tells operators why shards of this node wait: in the log, and through the cluster.
#pragma once

#include <cstdint>
#include <map>

#include "cluster/services/copy_directory.hpp"
#include "replication/stream_context.hpp"

namespace casty::replication {

class wait_reporter {
 public:
  static constexpr duration interval = duration::seconds(1);

  wait_reporter(const stream_context& context, cluster::copy_directory& directory) noexcept
      : context_(&context), directory_(&directory) {}

  /// Call it once in each `interval`.
  void update(cluster::copy_report current);

 private:
  void log_waits(const cluster::copy_report& current);

  const stream_context* context_;
  cluster::copy_directory* directory_;
  cluster::copy_report reported_;
  std::map<std::uint32_t, std::uint64_t> waiting_since_;  // ticks, by shard
  std::uint64_t logged_at_ = 0;                           // a tick; 0: not since all shards served
};

}  // namespace casty::replication
