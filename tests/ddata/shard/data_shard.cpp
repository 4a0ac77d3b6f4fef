// Data shards after a loss, and clients whose batches wait.
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "support/admin_request.hpp"
#include "support/changed_names.hpp"
#include "support/data_cluster.hpp"
#include "support/data_machine.hpp"
#include "support/data_older_copy.hpp"
#include "support/folder.hpp"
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

TEST_CASE("ddata/distributed: num_shards of the code wins, also if it is the default") {
  simulation::options options = support::data_nodes(1);
  options.node.config = casty::parse_config("defaults.sharding.num_shards = 3");
  const auto scenario = [](data_cluster& nodes) {
    casty::clustered_actor_system& node = nodes.c[0].system();
    (void)node.distributed({.name = "chosen", .num_shards = 16});
    (void)node.distributed({.name = "configured"});

    CHECK_THROWS((void)node.distributed({.name = "chosen", .num_shards = 3}));
    CHECK_NOTHROW((void)node.distributed({.name = "configured", .num_shards = 3}));
  };
  support::with_data(scenario, support::open_in_memory, options);
}

TEST_CASE("ddata/shard/shard_state: a full shard refuses new data, also after a restart") {
  simulation::options options = support::data_nodes(1);
  options.node.storage = "sqlite:events";
  const auto open = [](simulation::node& node) {
    casty::distributed_data data = node.system().distributed({.num_shards = 1});
    node.system().started();
    return data;
  };
  const auto scenario = [](data_cluster& nodes) {
    const auto files = [&] { return nodes[0].map<int, std::string>("files"); };
    const auto jobs = [&] { return nodes[0].queue<int>("jobs"); };
    const std::string megabyte(1'000'000, 'x');
    for (int key = 0; key < 64; ++key) {
      (void)files().put(key, megabyte).get();
    }

    CHECK(files().put(64, megabyte).wait().error() == casty::errc::full);
    CHECK(support::has(support::failure_of(jobs().enqueue(1)), "64 MB"));
    CHECK(files().erase(0).get());
    (void)jobs().enqueue(2).get();
    nodes.c[0].kill();
    nodes.c[0].start();

    CHECK(files().size().get() == 63);
    CHECK(jobs().size().get() == 1);
  };
  support::with_data(scenario, open, options);
}

TEST_CASE("ddata/queue: by default, a job that always fails makes way for the next one") {
  const auto scenario = [](data_cluster& nodes) {
    const auto jobs = nodes[0].queue<int>("jobs");
    (void)jobs.enqueue(1).get();
    (void)jobs.enqueue(2).get();

    for (int attempt = 0; attempt < 25; ++attempt) {
      const auto job = support::reserved(jobs.reserve());
      CHECK(job.value() == 1);
      (void)job.nack().get();
    }

    CHECK(jobs.dequeue().get() == 2);
    CHECK(jobs.failed().peek().get() == 1);
  };
  support::with_data(scenario, support::open_in_memory, support::data_nodes(1));
}

TEST_CASE("ddata/format/record: a stored value keeps its enumerator, with and without a struct") {
  using namespace support::names;
  const auto scenario = [](data_cluster& nodes) {
    const casty::distributed_data& data = nodes[0];
    (void)data.map<int, original_status>("statuses").put(1, original_status::paid).get();
    (void)data.queue<Became<original_status>>("news").enqueue({original_status::paid}).get();
    (void)data.map<int, Paid>("payments").put(1, Paid{5}).get();
    const auto statuses = data.map<int, inserted_status>("statuses");

    CHECK(statuses.get(1).get() == inserted_status::paid);
    CHECK_FALSE(
        statuses.compare_and_set(1, inserted_status::cancelled, inserted_status::open).get());
    CHECK(statuses.compare_and_set(1, inserted_status::paid, inserted_status::open).get());
    CHECK(data.queue<Became<inserted_status>>("news").dequeue().get().value().status ==
          inserted_status::paid);
    CHECK(data.map<int, PaidWithFee>("payments").get(1).wait().error() ==
          casty::errc::schema_mismatch);
  };
  support::with_data(scenario, support::open_in_memory, support::data_nodes(1));
}

TEST_CASE("ddata/shard/data_shard: a paused import gives out no jobs until the last resume") {
  const support::folder files;
  const std::string path = files.file("jobs.archive");
  simulation::options options = support::data_nodes(1);
  options.node.storage = "sqlite:events";
  const auto open = [](simulation::node& node) {
    casty::distributed_data data = node.system().distributed({.num_shards = 2});
    node.system().started();
    return data;
  };
  const auto save = [&](data_cluster& nodes) {
    (void)nodes[0].queue<int>("jobs").enqueue(7).get();
    (void)nodes.c[0].system().export_archive(path).get();
  };
  const auto restore = [&](data_cluster& nodes) {
    casty::clustered_actor_system& node = nodes.c[0].system();
    const auto jobs = nodes[0].queue<int>("jobs");
    (void)node.import_archive({path}, {.is_paused = true}).get();

    CHECK(support::has(support::failure_of(jobs.dequeue()), "casty cluster resume"));
    CHECK(jobs.peek().get() == 7);
    (void)node.export_archive(files.file("final.archive"), {.is_final = true}).get();
    (void)node.resume_after_export().get();
    CHECK(support::has(support::failure_of(jobs.dequeue()), "casty cluster resume"));
    (void)node.resume_after_export().get();
    CHECK(jobs.dequeue().get() == 7);
  };
  support::with_data(save, open, options);
  options.node.awaits_import = true;
  support::with_data(restore, open, options);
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
