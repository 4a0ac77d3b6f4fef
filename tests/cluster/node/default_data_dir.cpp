// The default `data_dir`, and other defaults of a node and its hosted entities.
#include "cluster/node/default_data_dir.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>

#include <unistd.h>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/sharding/projection.hpp"
#include "runtime/services/log_sink.hpp"
#include "support/admin_request.hpp"
#include "support/folder.hpp"
#include "support/till_kit.hpp"

namespace default_data_dir_test {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::detail::text_of;
using casty::simulation::cluster;
using doctest::Contains;
namespace fs = std::filesystem;

namespace {

// Real nodes on one file, one after the other.
struct Machine {
  // Returns the balance after a deposit, or the refusal.
  [[nodiscard]] std::string run(const std::string& file = "e.db",
                                const std::string& data_dir = {}) {
    try {
      casty::cluster_options options{.workers = 1, .log = casty::log_level::off};
      options.host = "127.9." + std::to_string(getpid() / 250 % 250) + '.' +
                     std::to_string((getpid() % 250) + 1);
      options.port = port;
      options.data_dir = data_dir.empty() ? "" : files.file(data_dir);
      options.storage = "sqlite:" + files.file(file);
      casty::clustered_actor_system node(options);
      (void)host_tills(node, world, {.num_shards = 1});
      node.started();
      (void)node.ask<Book>(tills["a"], Order{.cents = 1}).get();
      return std::to_string(node.ask<Read>(tills["a"]).get().cents);
    } catch (const casty::error& refused) {
      return refused.what();
    }
  }

  support::folder files;
  outside world;
  std::uint16_t port = 25520;
};

TEST_CASE_FIXTURE(Machine, "cluster/node/default_data_dir: a node gets one, also an old node") {
  CHECK(run() == "1");
  CHECK(fs::exists(files.file("e.db.cluster/cluster.db")));

  fs::remove_all(files.file("e.db.cluster"));

  CHECK(run() == "2");
  CHECK(fs::exists(files.file("e.db.cluster/cluster.db")));
}

TEST_CASE_FIXTURE(Machine, "cluster/node/default_data_dir: a node with any free port has one") {
  port = 0;
  CHECK(run() == "1");
  CHECK(run() == "2");

  fs::remove(files.file("e.db"));

  CHECK(run().c_str() == Contains("is gone; restore it"));
}

TEST_CASE_FIXTURE(Machine, "cluster/node/default_data_dir: a single node may get another port") {
  CHECK(run() == "1");

  port = 25521;

  CHECK(run() == "2");
}

TEST_CASE_FIXTURE(Machine, "cluster/node/default_data_dir: a chosen folder keeps its address") {
  CHECK(run("e.db", "state") == "1");

  port = 25521;

  CHECK(run("e.db", "state").c_str() == Contains(":25520, but this node is"));
  fs::remove_all(files.file("state"));
  CHECK(run("e.db", "state") == "2");
}

TEST_CASE("cluster/node/default_data_dir: only a new advertised address deletes the agreed log") {
  const support::folder files;
  casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  const std::string log_file = files.file("e.db.cluster/cluster.db");
  const auto keeps_log = [&](std::uint16_t port, const std::string& advertise) {
    std::ofstream(log_file).flush();
    (void)casty::cluster::prepare_default_data_dir(
        {.port = port, .advertise = advertise, .storage = "sqlite:" + files.file("e.db")},
        system.log());
    return fs::exists(log_file);
  };
  fs::create_directory(files.file("e.db.cluster"));
  std::ofstream(files.file("e.db.cluster/address.txt")) << "127.0.0.1:1\n";  // as 0.7 writes it

  CHECK(keeps_log(1, "first:1"));
  CHECK(keeps_log(2, "first:1"));
  CHECK_FALSE(keeps_log(2, "second:1"));
  CHECK_FALSE(keeps_log(2, ""));
  CHECK(keeps_log(2, ""));
  CHECK_FALSE(keeps_log(3, ""));
}

TEST_CASE("cluster/node/default_data_dir: a second node cannot delete the log of a running one") {
  const support::folder files;
  const casty::cluster_options options{
      .workers = 1, .log = casty::log_level::off, .storage = "sqlite:" + files.file("e.db")};
  const casty::clustered_actor_system first(options);

  CHECK_THROWS_WITH_AS(casty::clustered_actor_system{options}, Contains("is locked"), casty::error);

  CHECK(fs::exists(files.file("e.db.cluster/cluster.db")));
}

TEST_CASE("cluster/node/default_data_dir: a simulated node keeps its cluster in a restart") {
  casty::simulation::options options{.nodes = 3, .length = {}};
  options.node.seed_nodes = {casty::simulation::address_of(0)};
  options.node.storage = "sqlite:events";
  const auto start = [](casty::simulation::node& node) { node.system().started(); };
  (void)casty::simulation::run(options, start, [](cluster& c) {
    c.run_for(15s);

    c.partition({0});
    c[0].kill();
    c[0].start();
    c.run_for(30s);

    CHECK(c[0].system().members().size() != 1);
    CHECK(c[1].system().members().size() == 2);
  });
}

TEST_CASE("cluster/membership: a copy of a single node's data_dir does not end the original") {
  casty::simulation::options options{.nodes = 2, .length = {}};
  options.node.storage = "sqlite:events";
  const auto start = [](casty::simulation::node& node) { node.system().started(); };
  (void)casty::simulation::run(options, start, [](cluster& c) {
    c.run_for(5s);
    c[1].kill();
    c[1].restore_disk(c[0].save_disk());

    c[1].start();
    c.run_for(30s);
    c[1].kill();
    c[0].stop();
    c[0].start();
    c.run_for(30s);

    CHECK(c[0].system().members().size() == 1);
  });
}

TEST_CASE_FIXTURE(Machine, "cluster/services/node_hosting: a node refuses another storage") {
  CHECK(run("e.db", "state") == "1");

  for (int start = 0; start < 2; ++start) {
    CHECK(run("typo.db", "state").c_str() == Contains("storage has changed"));
  }

  CHECK_FALSE(fs::exists(files.file("typo.db")));
  CHECK(run("e.db", "state") == "2");
  fs::remove_all(files.file("state"));
  CHECK(run("new.db", "state") == "1");
}

TEST_CASE_FIXTURE(Machine, "cluster/node/default_data_dir: the folder follows its node") {
  CHECK(run() == "1");

  CHECK(run("typo.db").c_str() == Contains("storage has changed"));
  fs::rename(files.file("e.db"), files.file("moved.db"));
  CHECK(run("moved.db") == "2");

  port = 25521;
  CHECK(run("of_another_node.db") == "1");
}

TEST_CASE_FIXTURE(Machine, "cluster/node/default_data_dir: a copy of a node's files starts") {
  fs::create_directory(files.file("first"));
  CHECK(run("first/e.db") == "1");

  fs::copy(files.file("first"), files.file("second"), fs::copy_options::recursive);

  CHECK(run("second/e.db") == "2");
}

TEST_CASE_FIXTURE(Machine, "cluster/services/node_hosting: a lone node refuses a lost file") {
  CHECK(run() == "1");
  fs::rename(files.file("e.db"), files.file("moved.db"));

  CHECK(run().c_str() == Contains("is gone; restore it"));

  fs::rename(files.file("moved.db"), files.file("e.db"));
  CHECK(run() == "2");
}

TEST_CASE("cluster/node/node_options: options that do not come from the file must not ignore it") {
  const auto start = [](casty::cluster_options options) {
    options.workers = 1;
    options.log = casty::log_level::off;
    const casty::clustered_actor_system node(options);
  };
  auto replaced = casty::cluster_options_of(
      casty::parse_config("cluster = {port = 1, zone = 'a', seed_nodes = ['127.0.0.1:1']}"));
  replaced.port = 0;
  replaced.seed_nodes = {};

  for (const char* const text : {"cluster.zone = 'a'", "cluster.port = 25520"}) {
    CHECK_THROWS_WITH_AS(start({.secret = "own", .config = casty::parse_config(text)}),
                         Contains("begin with cluster_options_of"), casty::error);
  }
  CHECK_NOTHROW(start(replaced));
  CHECK_NOTHROW(start({.config = casty::parse_config("cluster.gossip.interval_seconds = 2")}));
}

TEST_CASE("remote/node_inbound: by default, a client cannot erase an entity") {
  till_cluster t;
  t.run([&](cluster& c) {
    (void)c[0].system().ask<Book>(tills["a"], Order{.cents = 1}).get();

    const auto erased = c[3].client().sharded<Till>("tills").get()["a"].erase().wait();

    CHECK_FALSE(erased.has_value());
    CHECK(c[0].system().ask<Read>(tills["a"]).get().cents == 1);
  });
}

TEST_CASE("cluster/services/member_answers: a type waits until each member has called started") {
  outside world;
  casty::simulation::options options = support::three_founders(1);
  options.length = {};
  const auto start = [&world](casty::simulation::node& node) {
    if (node.number() != 2) {
      (void)host_tills(node.system(), world, {.num_shards = 1, .journal = node.journal("tills")});
      node.system().started();
    }
  };

  (void)casty::simulation::run(options, start, [](cluster& c) {
    const auto is_served = [&c] { return c[0].system().ask<Read>(tills["a"]).wait().has_value(); };
    c.run_for(120s);
    CHECK_FALSE(is_served());

    c[2].system().started();
    c.run_for(20s);
    CHECK(is_served());
  });
}

TEST_CASE("sharding/hosting: a correct service logs no warning") {
  for (const char* const storage : {"sqlite:events", "postgresql:///tills"}) {
    till_cluster t;
    t.options.node.storage = storage;
    t.hosted.replay_version = "1";
    t.run([&](cluster& c) {
      const Order order{.id = 1, .cents = 5, .calls = true, .reminds = true, .tells = "b"};
      for (unsigned node = 0; node < 4; ++node) {
        CHECK(c[node].system().ask<Book>(tills["a"], order).wait().has_value());
      }
      c.run_for(120s);

      CHECK(t.log.count() == 0);
    });
  }
}

TEST_CASE("persistence/entities/call_monitor: a call without a limit warns after 12 hours") {
  till_cluster t;
  t.world.work = [](const auto&... /*all*/) { throw std::runtime_error("refused"); };
  t.run([&](cluster& c) {
    (void)c[0].system().ask<Book>(tills["a"], Order{.calls = true}).get();
    c.run_for(30s);
    CHECK(t.log.count("has been open for 12 hours") == 0);

    for (unsigned node = 0; node < 3; ++node) {
      c[node].set_wall_clock_error(13h);
    }
    c.run_for(180s);

    CHECK(t.log.count("has been open for 12 hours") == 1);
  });
}

TEST_CASE("sharding/storage/read_model: a projection logs the type of event that it skips") {
  outside world;
  std::string skipped;
  casty::simulation::options options{.nodes = 1, .length = {}};
  options.node.storage = "sqlite:events";
  options.node.log = casty::log_level::info;
  options.node.log_to = [&skipped](const casty::log_line& line) {
    skipped += line.text.starts_with("a projection skips") ? text_of(line.fields) + '\n' : "";
  };
  const auto start = [&world](casty::simulation::node& node) {
    const auto hosted = host_tills(node.system(), world, {.num_shards = 2});
    hosted.project("entries", [](std::uint32_t /*part*/) {
      return casty::shard_projection{
          .on_event = casty::on_positioned_event<Entry>([](const Entry& /*event*/) {})};
    });
    hosted.project("ticks", [](std::uint32_t /*part*/) {
      return casty::shard_projection{.on_event =
                                         casty::on_positioned_event<Tick>([](Tick /*event*/) {})};
    });
    node.system().started();
  };

  (void)casty::simulation::run(options, start, [](cluster& c) {
    for (const char* const id : {"a", "b", "c", "d"}) {
      (void)c[0].system().ask<Book>(tills[id], Order{.cents = 1}).get();
    }
    c.run_for(10s);
  });

  CHECK(std::ranges::count(skipped, '\n') == 1);
  CHECK(skipped.c_str() == Contains("ticks"));
  CHECK(skipped.c_str() == Contains("Entry"));
}

TEST_CASE("replication/promotion: among three members, a new type waits for its second host") {
  till_cluster t;
  t.program = [&t](casty::simulation::node& node) {
    if (node.number() == 0 || node.version() == "2") {
      (void)host_tills(node.system(), t.world, t.hosted);
    }
  };
  t.run([&](cluster& c) {
    const auto book = [&c] { return c[0].system().ask<Book>(tills["a"], Order{}).wait(); };
    CHECK_FALSE(book().has_value());
    CHECK(t.log.has_in_field("host the type on another member, or set serves_alone"));

    c[1].stop();
    c[1].set_version("2");
    c[1].start();
    c.run_for(20s);

    CHECK(book().has_value());
  });
}

}  // namespace

}  // namespace default_data_dir_test
