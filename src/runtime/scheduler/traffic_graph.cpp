#include "runtime/scheduler/traffic_graph.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <utility>

namespace casty::detail {

namespace {

class graph_builder {
 public:
  void add_arrival(actor_key actor) {
    const std::uint32_t node = node_of(actor);
    ++graph_.nodes[node].arrivals;
  }

  void add_turn(const traffic_entry& turn, std::span<const traffic_entry> sends,
                std::int64_t clock_ns) {
    const std::uint32_t from = node_of(turn.actor);
    std::int64_t time_ns = turn.value - clock_ns;
    traffic_graph::remote_edge* last_remote = nullptr;
    for (const traffic_entry& each : sends) {
      if (each.type == traffic_entry::kind::local_send && each.actor != turn.actor) {
        ++edge_in(graph_.edges, edges_, from, node_of(each.actor)).messages;
      } else if (each.type == traffic_entry::kind::remote_send) {
        const auto worker = static_cast<unsigned>(each.value);
        last_remote = &edge_in(graph_.remote_edges, remote_edges_, from, worker);
        ++last_remote->messages;
      } else if (each.type == traffic_entry::kind::wake_up && last_remote != nullptr) {
        time_ns -= each.value + clock_ns;
        ++last_remote->wake_ups;
      }
    }
    graph_.nodes[from].time_ns += std::max<std::int64_t>(time_ns, 1);
    ++graph_.nodes[from].turns;
    // A reply resumes a handler, and does not count as a handled message.
    handled_[from] += std::max<std::int64_t>(static_cast<std::int64_t>(turn.messages), 1);
  }

  [[nodiscard]] traffic_graph finish() && {
    for (std::size_t at = 0; at < handled_.size(); ++at) {
      graph_.nodes[at].arrivals = std::min(graph_.nodes[at].arrivals, handled_[at]);
    }
    return std::move(graph_);
  }

 private:
  using edge_positions = boost::unordered_flat_map<std::uint64_t, std::size_t>;

  [[nodiscard]] std::uint32_t node_of(actor_key actor) {
    const auto [found, is_new] =
        nodes_.try_emplace(actor, static_cast<std::uint32_t>(graph_.nodes.size()));
    if (is_new) {
      graph_.nodes.push_back({actor});
      handled_.push_back(0);
    }
    return found->second;
  }

  template <class Edge>
  [[nodiscard]] static Edge& edge_in(std::vector<Edge>& edges, edge_positions& positions,
                                     std::uint32_t from, std::uint32_t to) {
    const auto [found, is_new] =
        positions.try_emplace(std::uint64_t{from} << 32 | to, edges.size());
    if (is_new) {
      edges.push_back({from, to, 0});
    }
    return edges[found->second];
  }

  traffic_graph graph_;
  std::vector<std::int64_t> handled_;  // by node
  boost::unordered_flat_map<actor_key, std::uint32_t, actor_key_hash> nodes_;
  edge_positions edges_;
  edge_positions remote_edges_;
};

}  // namespace

traffic_graph graph_of(std::span<const traffic_entry> entries, std::int64_t clock_ns) {
  graph_builder builder;
  std::size_t first_send = 0;
  for (std::size_t at = 0; at < entries.size(); ++at) {
    if (entries[at].type == traffic_entry::kind::arrival) {
      builder.add_arrival(entries[at].actor);
    } else if (entries[at].type == traffic_entry::kind::turn) {
      builder.add_turn(entries[at], entries.subspan(first_send, at - first_send), clock_ns);
      first_send = at + 1;
    }
  }
  return std::move(builder).finish();
}

}  // namespace casty::detail
