#include "simulation/disk_streams.hpp"

#include <cstdint>
#include <set>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/stored_streams.hpp"
#include "support/stream_conformance.hpp"

namespace simulated_streams_test {

namespace simulation = casty::simulation;
using casty::errc;
using support::confirmed_append;
using support::one_event;
using support::stream_client;

template <class Scenario>
void on_one_node(std::uint64_t seed, const Scenario& scenario) {
  (void)simulation::run(
      {.seed = seed, .nodes = 1, .length = {}}, [](simulation::node& /*node*/) {},
      [&scenario](simulation::cluster& c) { scenario(c[0]); });
}

stream_client described(simulation::node& node, const char* type = "accounts") {
  stream_client client(node.system(), node.journal("bank"), type);
  REQUIRE(client.describe().id == 7);
  return client;
}

std::uint64_t stored_end(const simulation::node& node, const char* file = "bank") {
  return support::stored_streams(node, file, "accounts")->copy(0).state().end;
}

casty::streams::stream_change event_at(std::uint64_t index) {
  return confirmed_append(0, index - 1, {one_event(index, "alice", index)});
}

TEST_CASE("simulation/disk_streams: the store passes the conformance suite, across crashes") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    on_one_node(seed, [seed](simulation::node& node) {
      support::check_conformance(seed, 100, 20, [&node] {
        node.cut_power();
        node.start();
        return stream_client(node.system(), node.journal("bank"));
      });
    });
  }
}

TEST_CASE("simulation/disk_streams: a file has one store for each type") {
  on_one_node(1, [](simulation::node& node) {
    const stream_client of_dead_process = described(node);
    CHECK_THROWS_WITH_AS(described(node), doctest::Contains("for a running node"), casty::error);
    node.kill();
    node.start();

    CHECK_THROWS_WITH_AS(stream_client(node.system(), node.journal("bank"), "accounts", 5),
                         doctest::Contains("num_shards is 5"), casty::error);
    CHECK(described(node).describe(8).id == 7);
    CHECK(support::stored_streams(node, "bank", "orders") == nullptr);
    CHECK(support::stored_streams(node, "shop", "accounts") == nullptr);
  });
}

TEST_CASE("simulation/disk_streams: a crash keeps the first writes that are in progress") {
  std::set<std::uint64_t> ends;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    on_one_node(seed, [&ends](simulation::node& node) {
      const stream_client client = described(node);
      client.store().write({{event_at(1)}}, casty::ignored);
      client.store().write({{event_at(2), event_at(3)}}, casty::ignored);

      node.kill();

      ends.insert(stored_end(node));
    });
  }
  CHECK(ends == std::set<std::uint64_t>{0, 1, 3});
}

TEST_CASE("simulation/disk_streams: a full disk refuses writes, but not reads") {
  on_one_node(1, [](simulation::node& node) {
    const stream_client client = described(node);
    REQUIRE(!client.write(event_at(1)).failed());

    node.set_disk(simulation::disk_state::full);

    CHECK(client.write(event_at(2)).failure == errc::full);
    CHECK(client.describe().copies.at(0).end == 1);
    CHECK(client.load(0, "alice").last == 1);
  });
}

TEST_CASE("simulation/disk_streams: a backup is another journal, whose stores have new ids") {
  on_one_node(1, [](simulation::node& node) {
    const stream_client client = described(node);
    (void)described(node, "orders");
    REQUIRE(!client.write(event_at(1)).failed());

    REQUIRE(!client.begin_backup("copy", 8).get().failed());
    REQUIRE(!client.write(event_at(2)).failed());

    CHECK(stored_end(node, "copy") == 1);
    CHECK(support::stored_streams(node, "copy", "accounts")->id() == 8);
    CHECK(support::stored_streams(node, "copy", "orders")->id() > 8);
    CHECK(client.begin_backup("copy", 9).get().failure == errc::bad_argument);
  });
}

TEST_CASE("simulation/disk_streams: restore_disk brings back the streams of the image") {
  on_one_node(1, [](simulation::node& node) {
    REQUIRE(!described(node).write(event_at(1)).failed());
    const simulation::disk_image image = node.save_disk();

    for (unsigned round = 0; round < 2; ++round) {
      REQUIRE(!described(node).write(event_at(2)).failed());
      node.kill();
      node.restore_disk(image);
      CHECK(stored_end(node) == 1);
      node.start();
    }
  });
}

}  // namespace simulated_streams_test
