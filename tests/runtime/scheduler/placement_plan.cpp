#include "runtime/scheduler/placement_plan.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <vector>

#include <doctest/doctest.h>

namespace {

using casty::detail::plan_join;
using casty::detail::plan_split;
using casty::detail::traffic_entry;
using casty::detail::traffic_graph;
using node_list = std::vector<std::uint32_t>;
using spare_list = std::vector<std::optional<std::int64_t>>;

// An actor that has replied to 100 messages of another worker.
void add_responder(traffic_graph& graph, unsigned worker, std::int64_t message_ns) {
  graph.remote_edges.push_back({static_cast<std::uint32_t>(graph.nodes.size()), worker, 100});
  graph.nodes.push_back({.time_ns = 100 * message_ns, .turns = 100, .arrivals = 100});
}

// A ring with one token.
void add_ring(traffic_graph& graph, std::uint32_t size, std::int64_t rounds,
              std::int64_t message_ns = 20) {
  const auto first = static_cast<std::uint32_t>(graph.nodes.size());
  for (std::uint32_t at = 0; at < size; ++at) {
    graph.nodes.push_back({.time_ns = rounds * message_ns, .is_runnable = at == 0});
    graph.edges.push_back({first + at, first + ((at + 1) % size), rounds});
  }
}

TEST_CASE("runtime/scheduler/traffic_graph: times exclude the clock and wake-ups") {
  using enum traffic_entry::kind;
  const casty::detail::actor_key sender{nullptr, 1};
  const casty::detail::actor_key receiver{nullptr, 2};
  const std::vector<traffic_entry> entries{
      {arrival, sender},      {arrival, sender},    {arrival, sender},
      {local_send, receiver}, {local_send, sender}, {local_send, receiver},
      {remote_send, {}, 3},   {wake_up, {}, 4000},  {turn, sender, 4160, 2}};

  const traffic_graph graph = casty::detail::graph_of(entries, 30);

  REQUIRE(graph.nodes.size() == 2);
  CHECK(graph.nodes[0].time_ns == 100);
  CHECK(graph.nodes[0].arrivals == 2);
  REQUIRE(graph.edges.size() == 1);
  CHECK(graph.edges[0].messages == 2);
  REQUIRE(graph.remote_edges.size() == 1);
  CHECK(graph.remote_edges[0].worker == 3);
  CHECK(graph.remote_edges[0].wake_ups == 1);
}

TEST_CASE("runtime/scheduler/placement_plan: actors join as far as the other worker has time") {
  traffic_graph graph;
  for (const std::int64_t message_ns : {50, 900, 900, 5000}) {
    add_responder(graph, 0, message_ns);
  }

  CHECK(plan_join(graph, spare_list{std::nullopt}, 0).nodes.empty());
  CHECK(plan_join(graph, spare_list{0}, 0).nodes == node_list{0});
  CHECK(plan_join(graph, spare_list{40'000}, 0).nodes == node_list{0, 1});
  CHECK(plan_join(graph, spare_list{1'000'000'000}, 0).nodes == node_list{0, 1, 2});
}

TEST_CASE("runtime/scheduler/placement_plan: only a cheap stream joins its busy sender") {
  traffic_graph graph;
  for (const std::int64_t message_ns : {30, 250}) {
    graph.nodes.push_back({.time_ns = 1000 * message_ns, .turns = 4, .arrivals = 1000});
  }

  CHECK(plan_join(graph, spare_list{0}, 0).nodes == node_list{0});
}

TEST_CASE("runtime/scheduler/placement_plan: a join chooses the worker with the most partners") {
  traffic_graph graph;
  for (const unsigned worker : {0U, 2U, 2U, 7U}) {
    add_responder(graph, worker, 50);
  }
  graph.nodes.push_back({.time_ns = 500, .turns = 10, .arrivals = 100});

  const auto plan = plan_join(graph, spare_list{0, 0, 0}, 2);

  CHECK(plan.worker == 2);
  CHECK(plan.nodes == node_list{1, 2, 4});
}

TEST_CASE("runtime/scheduler/placement_plan: local partners leave together, or stay together") {
  traffic_graph graph;
  add_responder(graph, 0, 50);
  graph.nodes.push_back({.time_ns = 3000, .turns = 300});
  graph.edges.push_back({0, 1, 300});
  CHECK(plan_join(graph, spare_list{0}, 0).nodes == node_list{0, 1});

  graph.nodes[1].may_leave = false;
  CHECK(plan_join(graph, spare_list{0}, 0).nodes.empty());
}

TEST_CASE("runtime/scheduler/placement_plan: a split takes about half, and cuts no busy ring") {
  for (unsigned seed = 1; seed <= 50; ++seed) {
    std::minstd_rand random(seed);
    const auto size = static_cast<std::uint32_t>(2 + (random() % 8));
    const auto rings = static_cast<std::uint32_t>(2 + (random() % 30));
    traffic_graph graph;
    for (std::uint32_t ring = 0; ring < rings; ++ring) {
      add_ring(graph, size, 1000);
      graph.edges.push_back({ring * size, rings * size, 2});
    }
    graph.nodes.push_back({});  // all rings report to it
    std::ranges::shuffle(graph.edges, random);

    std::map<std::uint32_t, std::uint32_t> taken;
    for (const std::uint32_t node : plan_split(graph)) {
      ++taken[node / size];
    }
    taken.erase(rings);

    CAPTURE(seed);
    CHECK(std::ranges::all_of(taken, [size](const auto& each) { return each.second == size; }));
    CHECK(taken.size() >= rings / 2);
    CHECK(taken.size() <= (rings + 1) / 2);
  }
}

TEST_CASE("runtime/scheduler/placement_plan: a split needs parallel work, and a complete sample") {
  traffic_graph one_token;
  add_ring(one_token, 100, 10, 1000);
  traffic_graph seen_once;
  add_ring(seen_once, 4, 1);
  add_ring(seen_once, 4, 1);

  CHECK(plan_split(one_token).empty());
  CHECK(plan_split(seen_once).empty());
  CHECK(plan_split({}).empty());
}

TEST_CASE("runtime/scheduler/placement_plan: a busy worker does not get split actors back") {
  for (std::int64_t message_ns = 10; message_ns < 3000; message_ns += 10) {
    traffic_graph star;
    star.nodes.push_back({.may_leave = false});
    for (std::uint32_t leaf = 1; leaf <= 10; ++leaf) {
      star.nodes.push_back({.time_ns = 100 * message_ns, .is_runnable = true});
      star.edges.push_back({0, leaf, 100});
      star.edges.push_back({leaf, 0, 100});
    }
    traffic_graph after;
    add_responder(after, 0, message_ns);

    const bool splits = !plan_split(star).empty();
    const bool joins = !plan_join(after, spare_list{0}, 0).nodes.empty();

    CAPTURE(message_ns);
    CHECK(!(splits && joins));
    CHECK((splits || message_ns < 1500));
  }
}

}  // namespace
