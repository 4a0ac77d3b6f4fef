/// @file
/// Chooses the actors that leave a worker, from the graph of their messages. A crossing is a
/// message between two workers.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "runtime/scheduler/traffic_graph.hpp"

namespace casty::detail {

/// The time that a crossing costs each of its two workers: see `bench_across_fan_in`.
inline constexpr std::int64_t crossing_ns = 150;
/// The work that must move to an idle worker for each new crossing. It is more than the two
/// `crossing_ns` below which actors join their partners, so that they do not return.
inline constexpr std::int64_t split_crossing_ns = 400;
/// With more runnable actors on a worker, a sample would show too little for a split.
inline constexpr unsigned sampled_runnable_max = 4096;

struct join_plan {
  unsigned worker = 0;
  std::vector<std::uint32_t> nodes = {};  // empty: no actor leaves
};

/// Finds groups of actors that should join their partners on another worker.
///
/// @param spare_ns     By the number of a worker: the time that it had left during the sample.
///                     Workers without a value take no actors.
/// @param last_sender  The worker that is taken for the partner of groups that only receive.
[[nodiscard]] join_plan plan_join(const traffic_graph& graph,
                                  std::span<const std::optional<std::int64_t>> spare_ns,
                                  unsigned last_sender);

/// Finds about half of the work for an idle worker, with few messages to the other half. Empty if
/// the crossings would cost too much, or if both halves do not have work at the same time.
///
/// @source  Karypis & Kumar 1998, "A fast and high quality multilevel scheme for partitioning
///          irregular graphs": graph growing.
[[nodiscard]] std::vector<std::uint32_t> plan_split(const traffic_graph& graph);

}  // namespace casty::detail
