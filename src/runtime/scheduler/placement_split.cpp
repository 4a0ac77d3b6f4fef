// `plan_split`. A part grows by the actor that has the most messages with it. The best of the
// sizes that it passes is the plan.
#include <algorithm>
#include <cstddef>
#include <numeric>
#include <queue>
#include <utility>

#include "runtime/scheduler/placement_plan.hpp"

namespace casty::detail {

namespace {

// A split must save at least this fraction of the worker's time.
constexpr std::int64_t gain_divisor = 8;

class growing_part {
 public:
  explicit growing_part(const traffic_graph& graph)
      : graph_(&graph), nodes_(graph.nodes.size()), seeds_(graph.nodes.size()) {
    // Neighbouring cells share cache lines, so they should share a worker.
    std::iota(seeds_.begin(), seeds_.end(), 0U);
    std::ranges::sort(seeds_, {},
                      [&](std::uint32_t node) { return graph.nodes[node].actor.actor; });
    links_.reserve(2 * graph.edges.size());
    for (const traffic_graph::edge& each : graph.edges) {
      add_link(each.from, each.to, each.messages);
      add_link(each.to, each.from, each.messages);
      nodes_[each.from].unseen += each.messages == 1 ? 1 : 0;
    }
  }

  // Adds one node. Returns nothing if no further node may leave.
  [[nodiscard]] std::optional<std::uint32_t> grow() {
    while (!neighbours_.empty() && !is_free(neighbours_.top().second)) {
      neighbours_.pop();
    }
    while (next_seed_ < nodes_.size() && !is_free(seeds_[next_seed_])) {
      ++next_seed_;
    }
    if (next_seed_ == nodes_.size()) {
      return std::nullopt;
    }
    const std::uint32_t added = neighbours_.empty() ? seeds_[next_seed_] : neighbours_.top().second;
    nodes_[added].is_inside = true;
    crossings_ += nodes_[added].unseen;
    for (std::size_t at = nodes_[added].first_link; at != no_link; at = links_[at].next) {
      const link& each = links_[at];
      if (node_state& other = nodes_[each.to]; other.is_inside) {
        crossings_ -= each.messages;
      } else {
        crossings_ += each.messages;
        other.messages_with_part += each.messages;
        neighbours_.emplace(other.messages_with_part, each.to);
      }
    }
    return added;
  }

  [[nodiscard]] std::int64_t crossings() const noexcept { return crossings_; }

 private:
  static constexpr std::size_t no_link = SIZE_MAX;

  struct link {
    std::uint32_t to;
    std::int64_t messages;
    std::size_t next;
  };
  struct node_state {
    std::size_t first_link = no_link;
    std::int64_t messages_with_part = 0;
    // A short sample misses partners. As many messages go to these as to the partners that it has
    // seen once (the estimate of Good and Turing), and they count as crossings.
    std::int64_t unseen = 0;
    bool is_inside = false;
  };

  void add_link(std::uint32_t from, std::uint32_t to, std::int64_t messages) {
    links_.push_back({to, messages, std::exchange(nodes_[from].first_link, links_.size())});
  }
  [[nodiscard]] bool is_free(std::uint32_t node) const noexcept {
    return !nodes_[node].is_inside && graph_->nodes[node].may_leave;
  }

  const traffic_graph* graph_;
  std::vector<node_state> nodes_;
  std::vector<std::uint32_t> seeds_;
  std::vector<link> links_;
  std::priority_queue<std::pair<std::int64_t, std::uint32_t>> neighbours_;
  std::uint32_t next_seed_ = 0;
  std::int64_t crossings_ = 0;
};

struct work_share {
  std::int64_t time_ns = 0;
  std::size_t runnable = 0;

  void add(const traffic_graph::node& node) noexcept {
    time_ns += node.time_ns;
    runnable += node.is_runnable ? 1 : 0;
  }
};

}  // namespace

std::vector<std::uint32_t> plan_split(const traffic_graph& graph) {
  work_share total;
  for (const traffic_graph::node& each : graph.nodes) {
    total.add(each);
  }
  growing_part part(graph);
  work_share leaving;
  std::vector<std::uint32_t> order;
  std::size_t best_size = 0;
  std::int64_t best_gain_ns = total.time_ns / gain_divisor;
  while (total.time_ns - leaving.time_ns > best_gain_ns && leaving.runnable < total.runnable) {
    const std::optional<std::uint32_t> added = part.grow();
    if (!added) {
      break;
    }
    order.push_back(*added);
    leaving.add(graph.nodes[*added]);
    const std::int64_t gain_ns = std::min(leaving.time_ns, total.time_ns - leaving.time_ns) -
                                 (part.crossings() * split_crossing_ns);
    if (gain_ns > best_gain_ns && leaving.runnable != 0 && leaving.runnable != total.runnable) {
      best_gain_ns = gain_ns;
      best_size = order.size();
    }
  }
  order.resize(best_size);
  return order;
}

}  // namespace casty::detail
