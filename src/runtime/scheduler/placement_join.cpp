// `plan_join`. A group is a connected part of the graph; it leaves as a whole, or stays.
#include <algorithm>
#include <cstddef>
#include <numeric>
#include <tuple>

#include "runtime/scheduler/placement_plan.hpp"

namespace casty::detail {

namespace {

// A group with more work for each crossing gains too little, even on a worker that has time.
constexpr std::int64_t chatty_work_ns_max = 2'000;
// The time that a crossing costs both workers together, if its turn has many: see
// `bench_across_stream`.
constexpr std::int64_t streamed_crossing_ns = 75;
// The time that it takes to wake a parked worker.
constexpr std::int64_t wake_up_ns = 2'500;

struct actor_group {
  std::int64_t time_ns = 0;
  std::int64_t turns = 0;
  std::int64_t arrivals = 0;
  std::int64_t sent = 0;                    // to all other workers
  std::int64_t left_behind = 0;             // messages from and to actors that cannot leave
  traffic_graph::remote_edge partner = {};  // the sends to the best worker that may take the group
  bool leaves = false;

  // Envelopes do not name their senders. So arrivals count in the proportions of the sends.
  [[nodiscard]] std::int64_t saved_crossings() const noexcept {
    return (sent == 0 ? arrivals : partner.messages * (sent + arrivals) / sent) - left_behind;
  }
  // One arrival and one send of each turn have the full cost. Further ones belong to a stream.
  [[nodiscard]] std::int64_t saved_ns() const noexcept {
    const std::int64_t single = std::min(saved_crossings(), 2 * turns);
    return (2 * crossing_ns * single) + (streamed_crossing_ns * (saved_crossings() - single));
  }
};

// For each node, the node that stands for its group.
std::vector<std::uint32_t> roots_of(const traffic_graph& graph) {
  std::vector<std::uint32_t> roots(graph.nodes.size());
  std::iota(roots.begin(), roots.end(), 0U);
  const auto find = [&roots](std::uint32_t node) {
    while (roots[node] != node) {
      roots[node] = roots[roots[node]];
      node = roots[node];
    }
    return node;
  };
  for (const traffic_graph::edge& each : graph.edges) {
    if (graph.nodes[each.from].may_leave && graph.nodes[each.to].may_leave) {
      roots[find(each.to)] = find(each.from);
    }
  }
  for (std::uint32_t node = 0; node < roots.size(); ++node) {
    roots[node] = find(node);
  }
  return roots;
}

// One edge for each pair of a group and a worker.
std::vector<traffic_graph::remote_edge> sends_of_groups(const traffic_graph& graph,
                                                        std::span<const std::uint32_t> roots) {
  std::vector<traffic_graph::remote_edge> sends = graph.remote_edges;
  for (traffic_graph::remote_edge& each : sends) {
    each.from = roots[each.from];
  }
  const auto key = [](const auto& each) { return std::tuple(each.from, each.worker); };
  std::ranges::sort(sends, {}, key);
  std::vector<traffic_graph::remote_edge> sums;
  for (const traffic_graph::remote_edge& each : sends) {
    if (sums.empty() || key(sums.back()) != key(each)) {
      sums.push_back(each);
    } else {
      sums.back().messages += each.messages;
      sums.back().wake_ups += each.wake_ups;
    }
  }
  return sums;
}

}  // namespace

join_plan plan_join(const traffic_graph& graph,
                    std::span<const std::optional<std::int64_t>> spare_ns, unsigned last_sender) {
  const auto takes_actors = [spare_ns](unsigned worker) {
    return worker < spare_ns.size() && spare_ns[worker].has_value();
  };
  const std::vector<std::uint32_t> roots = roots_of(graph);
  std::vector<actor_group> groups(roots.size(), {.partner = {0, last_sender, 0}});
  for (std::size_t node = 0; node < roots.size(); ++node) {
    groups[roots[node]].time_ns += graph.nodes[node].time_ns;
    groups[roots[node]].turns += graph.nodes[node].turns;
    groups[roots[node]].arrivals += graph.nodes[node].arrivals;
  }
  for (const traffic_graph::edge& each : graph.edges) {
    if (roots[each.from] != roots[each.to]) {
      groups[roots[each.from]].left_behind += each.messages;
      groups[roots[each.to]].left_behind += each.messages;
    }
  }
  for (const traffic_graph::remote_edge& each : sends_of_groups(graph, roots)) {
    actor_group& group = groups[each.from];
    group.sent += each.messages;
    if (takes_actors(each.worker) && each.messages > group.partner.messages) {
      group.partner = each;
    }
  }

  std::vector<std::int64_t> added_ns(spare_ns.size());
  std::vector<std::int64_t> saved(spare_ns.size());
  for (std::size_t root = 0; root < groups.size(); ++root) {
    actor_group& group = groups[root];
    const unsigned worker = group.partner.worker;
    const std::int64_t crossings = group.saved_crossings();
    const std::int64_t time_ns = group.time_ns - (group.partner.wake_ups * wake_up_ns);
    const std::int64_t load_ns = std::max<std::int64_t>(time_ns - group.saved_ns(), 0);
    group.leaves = graph.nodes[root].may_leave && crossings > 0 && takes_actors(worker) &&
                   time_ns <= chatty_work_ns_max * crossings &&
                   added_ns[worker] + load_ns <= spare_ns[worker];
    if (group.leaves) {
      added_ns[worker] += load_ns;
      saved[worker] += crossings;
    }
  }

  join_plan plan{static_cast<unsigned>(std::ranges::max_element(saved) - saved.begin())};
  for (std::uint32_t node = 0; node < roots.size(); ++node) {
    if (const actor_group& group = groups[roots[node]];
        group.leaves && group.partner.worker == plan.worker) {
      plan.nodes.push_back(node);
    }
  }
  return plan;
}

}  // namespace casty::detail
