// Data shards after a loss, and clients whose batches wait.
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "support/admin_request.hpp"
#include "support/data_cluster.hpp"
#include "support/data_machine.hpp"
#include "support/data_older_copy.hpp"
#include "support/partial_copy.hpp"
#include "support/recorded_log.hpp"

namespace data_shard_test {

namespace simulation = casty::simulation;
namespace ddata = casty::ddata;
using casty::duration;
using support::data_cluster;

void restart(simulation::cluster& c) {
  c[0].kill();
  c[0].start();
  c.run_for(duration::seconds(5));
}

TEST_CASE("ddata/shard/data_shard: an older copy ends its claims once, and keeps later ones") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CHECK_NOTHROW((void)support::data::run_older_copy(seed));
  }
}

// Events 1 to 3 add 1 to a counter. Event 4 is a checkpoint, and event 5 the first half of one.
std::vector<casty::streams::stream_record> counter_events(const std::vector<std::uint64_t>& kept) {
  support::data::stored_shard shard;
  const std::string add = support::data::selection(ddata::data_kind::counter, "c") +
                          ddata::encoded({ddata::code_of(ddata::op_code::counter_add), 2});
  for (std::uint64_t batch = 0; batch < 3; ++batch) {
    std::string replies;
    REQUIRE(shard.current->state.apply({{7, 1}, batch, batch, 0, add}, 1, replies,
                                       shard.current->log.changes()));
    shard.write_all();
  }
  shard.current->log.add_checkpoint();
  const casty::stored_value checkpoint = shard.current->log.begin_write().front();
  const std::string half = ddata::encoded({.value = "half"});
  const casty::byte_view bytes = ddata::bytes_of(half);
  shard.events.emplace(4, checkpoint);
  shard.events.emplace(5, casty::stored_value{checkpoint.type, {bytes.begin(), bytes.end()}});
  std::vector<casty::streams::stream_record> records;
  records.reserve(kept.size());
  for (const std::uint64_t each : kept) {
    records.push_back(
        {.number = each - 1, .entity = "casty.data/kept/0", .values = {shard.events.at(each)}});
  }
  return records;
}

auto open_counter(simulation::cluster& c, std::uint32_t num_shards = 1) {
  return c[0]
      .system()
      .distributed({.name = "kept", .journal = c[0].journal("kept.db"), .num_shards = num_shards})
      .counter("c");
}

void check_partial_copy(const std::vector<std::uint64_t>& kept, std::int64_t count) {
  support::recorded_log log;
  const auto scenario = [&](data_cluster& nodes) {
    simulation::cluster& c = nodes.c;
    support::store_copy(c, c[0].journal("kept.db"), "kept", counter_events(kept), true);
    const auto counter = open_counter(c);
    c.run_for(duration::seconds(15));
    (void)support::admin_request(c, 0, "recover kept");

    CHECK(counter.increment().get() == count + 1);
    restart(c);
    CHECK(open_counter(c).get().get() == count + 1);
  };
  support::with_data(scenario, support::open_in_memory, log.with(support::data_nodes(1)));
  CHECK(log.count("only a partial copy was left") == 1);
}

TEST_CASE("ddata/shard/data_shard: a partial copy continues with all that it can replay") {
  check_partial_copy({5}, 0);
  check_partial_copy({1, 3}, 1);
  check_partial_copy({1, 2, 5}, 2);
  check_partial_copy({1, 4}, 3);
}

TEST_CASE("ddata/shard/data_shard: a gap without an accepted loss is an error") {
  support::recorded_log log;
  const auto scenario = [](data_cluster& nodes) {
    simulation::cluster& c = nodes.c;
    support::store_copy(c, c[0].journal("kept.db"), "kept", counter_events({1, 3}), false);

    CHECK(support::has(support::failure_of(open_counter(c).get()), "cannot start"));
  };
  support::with_data(scenario, support::open_in_memory, log.with(support::data_nodes(1)));
  CHECK(log.count("partial copy") == 0);
}

TEST_CASE("ddata/distributed: stored data keeps the default num_shards against the configuration") {
  support::recorded_log log;
  simulation::options options = log.with(support::data_nodes(1));
  options.node.config = casty::parse_config("defaults.sharding.num_shards = 3");
  const auto scenario = [](data_cluster& nodes) {
    simulation::cluster& c = nodes.c;
    (void)support::stream_client(c[0].system(), c[0].journal("kept.db"), "kept", 16).describe();

    CHECK(open_counter(c, 16).increment().get() == 1);
    (void)c[0].system().distributed({.name = "new"});
    CHECK_NOTHROW((void)c[0].system().distributed({.name = "explicit", .num_shards = 100}));
  };
  support::with_data(scenario, support::open_in_memory, options);
  CHECK(log.count("num_shards of the configuration is ignored") == 1);
  CHECK(log.count("num_shards of the configuration applies") == 1);
}

TEST_CASE("ddata/client/client: batches that wait for a slow link are not sent again") {
  const auto scenario = [](data_cluster& nodes) {
    simulation::cluster& c = nodes.c;
    for (unsigned other = 1; other < c.size(); ++other) {
      c.inject({.kind = simulation::fault_kind::slow_link, .nodes = {0, other}, .amount = 200'000});
    }
    const auto map = nodes[0].map<int, std::string>("m", {.timeout = duration::seconds(200)});
    const duration began = c.now();

    for (int key = 0; key < 60; ++key) {
      (void)map.put(key, std::string(100'000, 'x'));
    }

    CHECK(map.size().get() == 60);
    CHECK(c.now() - began > duration::seconds(6));
    const duration stored = c.now();
    CHECK(map.size().get() == 60);
    CHECK(c.now() - stored < duration::seconds(1));
  };
  support::with_data(scenario, [](simulation::node& node) {
    return node.system().distributed(node.shared_journal("db"));
  });
}

}  // namespace data_shard_test
