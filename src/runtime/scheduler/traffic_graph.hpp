/// @file
/// The actors of a `traffic_sample`, with their times and the messages between them.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "runtime/state/traffic_sample.hpp"

namespace casty::detail {

struct traffic_graph {
  struct node {
    actor_key actor = {};
    std::int64_t time_ns = 0;
    std::int64_t turns = 0;
    std::int64_t arrivals = 0;  // from other workers, as far as the actor has handled them
    bool may_leave = true;
    bool is_runnable = false;
  };
  /// `from` and `to` are positions in `nodes`.
  struct edge {
    std::uint32_t from;
    std::uint32_t to;
    std::int64_t messages;
  };
  struct remote_edge {
    std::uint32_t from;
    unsigned worker;
    std::int64_t messages;
    std::int64_t wake_ups = 0;
  };

  std::vector<node> nodes;
  std::vector<edge> edges;
  std::vector<remote_edge> remote_edges;
};

/// @param clock_ns  The time of one reading of the clock, which is a part of each measured turn.
[[nodiscard]] traffic_graph graph_of(std::span<const traffic_entry> entries, std::int64_t clock_ns);

}  // namespace casty::detail
