// The effects of the edition on a node and its hosted entities.
#include "cluster/node/safe_options.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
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

namespace safe_options_test {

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
  [[nodiscard]] std::string run(std::uint32_t edition, const std::string& file = "e.db",
                                const std::string& data_dir = {}) {
    try {
      casty::cluster_options options{.workers = 1, .log = casty::log_level::off};
      options.host = "127.9." + std::to_string(getpid() / 250 % 250) + '.' +
                     std::to_string((getpid() % 250) + 1);
      options.port = port;
      options.data_dir = data_dir.empty() ? "" : files.file(data_dir);
      options.storage = "sqlite:" + files.file(file);
      options.edition = edition;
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

TEST_CASE_FIXTURE(Machine, "cluster/node/safe_options: a new node gets a data_dir, and keeps it") {
  CHECK(run(2027) == "1");
  CHECK(fs::exists(files.file("e.db.cluster/cluster.db")));
  CHECK(run(2027) == "2");

  fs::remove(files.file("e.db.cluster/storage.txt"));
  CHECK(run(0) == "3");
  CHECK(fs::exists(files.file("e.db.cluster/storage.txt")));
}

TEST_CASE_FIXTURE(Machine, "cluster/node/safe_options: a node that has run without one gets none") {
  CHECK(run(0) == "1");

  CHECK(run(2027) == "2");

  CHECK_FALSE(fs::exists(files.file("e.db.cluster")));
}

TEST_CASE_FIXTURE(Machine, "cluster/node/safe_options: a node with any free port gets none") {
  port = 0;

  CHECK(run(2027) == "1");
  CHECK(run(2027) == "2");

  CHECK_FALSE(fs::exists(files.file("e.db.cluster")));
}

TEST_CASE_FIXTURE(Machine, "cluster/node/safe_options: a single node may get another port") {
  CHECK(run(2027) == "1");

  port = 25521;

  CHECK(run(2027) == "2");
}

TEST_CASE_FIXTURE(Machine, "cluster/services/node_hosting: the edition refuses another storage") {
  CHECK(run(2027, "e.db", "state") == "1");

  for (int start = 0; start < 2; ++start) {
    CHECK(run(2027, "typo.db", "state").c_str() == Contains("storage has changed"));
  }

  CHECK_FALSE(fs::exists(files.file("typo.db")));
  CHECK(run(2027, "e.db", "state") == "2");
  fs::remove_all(files.file("state"));
  CHECK(run(2027, "new.db", "state") == "1");
}

TEST_CASE_FIXTURE(Machine, "cluster/node/safe_options: the default data_dir follows its node") {
  CHECK(run(2027) == "1");

  CHECK(run(2027, "typo.db").c_str() == Contains("storage has changed"));
  fs::rename(files.file("e.db"), files.file("moved.db"));
  CHECK(run(2027, "moved.db") == "2");

  port = 25521;
  CHECK(run(2027, "of_another_node.db") == "1");
}

TEST_CASE_FIXTURE(Machine, "cluster/node/safe_options: a copy of a stopped node's folder starts") {
  fs::create_directory(files.file("first"));
  CHECK(run(2027, "first/e.db") == "1");

  fs::copy(files.file("first"), files.file("second"), fs::copy_options::recursive);

  CHECK(run(2027, "second/e.db") == "2");
}

TEST_CASE_FIXTURE(Machine, "cluster/services/node_hosting: a lone node refuses a lost file") {
  CHECK(run(2027) == "1");
  fs::rename(files.file("e.db"), files.file("moved.db"));

  CHECK(run(2027).c_str() == Contains("is gone; restore it"));

  fs::rename(files.file("moved.db"), files.file("e.db"));
  CHECK(run(2027) == "2");
}

TEST_CASE("cluster/node/safe_options: the edition refuses options that ignore the file") {
  const auto config = casty::parse_config("cluster.zone = 'a'");

  CHECK_THROWS_WITH_AS(casty::clustered_actor_system(casty::cluster_options{
                           .secret = "own", .config = config, .edition = 2027}),
                       Contains("ignore zone of [cluster]"), casty::error);
}

TEST_CASE("cluster/node/safe_options: clients cannot erase, unless the file allows it") {
  for (const bool is_allowed : {false, true}) {
    till_cluster t;
    t.options.node.edition = 2027;
    t.options.node.config =
        casty::parse_config(is_allowed ? "cluster.clients_may_erase = true" : "");
    t.run([&](cluster& c) {
      (void)c[0].system().ask<Book>(tills["a"], Order{.cents = 1}).get();

      const auto erased = c[3].client().sharded<Till>("tills").get()["a"].erase().wait();

      CHECK(erased.has_value() == is_allowed);
      CHECK(c[0].system().ask<Read>(tills["a"]).get().cents == (is_allowed ? 0 : 1));
    });
  }
}

TEST_CASE("cluster/node/safe_options: a type waits for a member that has not called started") {
  for (const std::uint32_t edition : {0U, 2027U}) {
    outside world;
    casty::simulation::options options = support::three_founders(1);
    options.length = {};
    options.node.edition = edition;
    const auto start = [&world](casty::simulation::node& node) {
      if (node.number() != 2) {
        (void)host_tills(node.system(), world, {.num_shards = 1, .journal = node.journal("tills")});
        node.system().started();
      }
    };

    (void)casty::simulation::run(options, start, [edition](cluster& c) {
      const auto is_served = [&c] {
        return c[0].system().ask<Read>(tills["a"]).wait().has_value();
      };
      c.run_for(120s);
      CHECK(is_served() == (edition == 0));

      c[2].system().started();
      c.run_for(20s);
      CHECK(is_served());
    });
  }
}

TEST_CASE("sharding/storage/log_places: the edition refuses events without the option journal") {
  for (const std::uint32_t edition : {0U, 2027U}) {
    casty::clustered_actor_system node(
        casty::cluster_options{.workers = 1, .log = casty::log_level::off, .edition = edition});
    const auto apply = [](std::int64_t& sum, const Entry& e) { sum += e.cents; };
    const auto read = [](std::int64_t sum, const Sum& /*m*/) { return sum; };
    const auto entity = [=, journal = casty::in_memory_journal()](const std::string& id) {
      return casty::behaviors::entity(std::int64_t{0}, casty::on_event<Entry>(apply),
                                      casty::on_command<Sum>(read))
          .stored_in(journal, id);
    };
    const auto sums = node.spawn(casty::behaviors::sharded(entity, {.num_shards = 1}), "sums");
    node.started();

    const auto reply = node.ask<Sum>(sums["a"], 1).wait();

    CHECK(reply.has_value() == (edition == 0));
  }
}

TEST_CASE("cluster/node/safe_options: a correct service with the edition logs no warning") {
  for (const char* const storage : {"sqlite:events", "postgresql:///tills"}) {
    till_cluster t;
    t.options.node.edition = 2027;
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

TEST_CASE("cluster/services/lone_copies: a type that only one of three members hosts is reported") {
  till_cluster t;
  t.program = [&t](casty::simulation::node& node) {
    if (node.number() == 0 || node.version() == "2") {
      (void)host_tills(node.system(), t.world, t.hosted);
    }
  };
  t.run([&](cluster& c) {
    const auto has_finding = [&c] {
      return support::admin_request(c, 0, "findings").find("one_copy") != std::string::npos;
    };
    c.run_for(30s);
    CHECK(t.log.count("only this node hosts a type") == 0);

    c.run_for(60s);
    CHECK(t.log.count("only this node hosts a type") == 1);
    CHECK(has_finding());

    c[1].stop();
    c[1].set_version("2");
    c[1].start();
    c.run_for(20s);
    CHECK_FALSE(has_finding());
  });
}

}  // namespace

}  // namespace safe_options_test
