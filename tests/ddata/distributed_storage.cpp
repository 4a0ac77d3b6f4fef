// The storage of `distributed()`.
#include "casty/ddata/distributed.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "casty/ddata.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace distributed_storage_test {

using namespace std::chrono_literals;
using casty::simulation::cluster;
using doctest::Contains;
using opener = std::function<casty::distributed_data(casty::clustered_actor_system&)>;

namespace {

casty::distributed_data by_default(casty::clustered_actor_system& node) {
  return node.distributed();
}
casty::distributed_data in_memory(casty::clustered_actor_system& node) {
  return node.distributed({.name = "data", .journal = casty::in_memory_journal()});
}
casty::distributed_data with_journal(casty::clustered_actor_system& node) {
  return node.distributed(node.storage());
}

// Three nodes with one job.
struct Jobs {
  void run(const char* storage, const std::function<void(cluster&)>& scenario) {
    casty::simulation::options options = log.with(support::three_founders(1));
    options.length = {};
    options.node.storage = storage;
    const auto start = [this](casty::simulation::node& node) {
      try {
        (void)open(node.system());
      } catch (const casty::error& refused) {
        refusal = refused.what();
      }
      node.system().started();
    };
    (void)casty::simulation::run(options, start, [&](cluster& c) {
      c.run_for(10s);
      (void)open(c[0].system()).queue<int>("jobs").enqueue(1).get();
      scenario(c);
    });
  }
  void restart_with(cluster& c, opener chosen) {
    open = std::move(chosen);
    refusal.clear();
    c[0].stop();
    c[0].start();
    c.run_for(20s);
  }
  [[nodiscard]] bool has_job(cluster& c) const {
    return open(c[0].system()).queue<int>("jobs").size().get() == 1;
  }

  opener open = by_default;
  std::string refusal;
  support::recorded_log log;
};

TEST_CASE("ddata/distributed: by default, its data survives a restart of all nodes") {
  for (const char* const storage : {"sqlite:events", "postgresql:///jobs"}) {
    Jobs jobs;
    jobs.run(storage, [&jobs](cluster& c) {
      CHECK(jobs.log.count() == 0);
      for (unsigned node = 0; node < 3; ++node) {
        c[node].kill();
      }
      c.heal();
      c.run_for(30s);

      CHECK(jobs.has_job(c));
    });
  }
}

TEST_CASE("ddata/distributed: the default is refused while the cluster has the data in memory") {
  for (const char* const storage : {"sqlite:events", "postgresql:///jobs"}) {
    Jobs jobs;
    jobs.open = in_memory;
    jobs.run(storage, [&jobs](cluster& c) {
      jobs.restart_with(c, by_default);
      CHECK(jobs.refusal.c_str() == Contains("to stay in memory, pass"));

      jobs.restart_with(c, in_memory);
      CHECK(jobs.has_job(c));
    });
  }
}

TEST_CASE("ddata/distributed: after a stop of all nodes, the storage replaces data in memory") {
  for (const bool is_killed : {false, true}) {
    CAPTURE(is_killed);
    Jobs jobs;
    jobs.open = in_memory;
    jobs.run("sqlite:events", [&](cluster& c) {
      const auto restart_all = [&] {
        for (unsigned node = 0; node < 3; ++node) {
          is_killed ? c[node].kill() : c[node].stop();
        }
        c.heal();
        c.run_for(60s);
      };
      jobs.open = by_default;

      restart_all();
      REQUIRE(jobs.refusal == "");
      (void)by_default(c[0].system()).queue<int>("jobs").enqueue(1).get();
      restart_all();

      CHECK(jobs.has_job(c));
    });
  }
}

TEST_CASE("ddata/distributed: a switch between the two default names is refused") {
  for (const bool had_journal : {false, true}) {
    Jobs jobs;
    jobs.open = had_journal ? with_journal : by_default;
    jobs.run("sqlite:events", [&](cluster& c) {
      jobs.restart_with(c, had_journal ? by_default : with_journal);
      CHECK(jobs.refusal.c_str() == Contains("would begin empty beside the data of"));

      jobs.restart_with(c, [had_journal](casty::clustered_actor_system& node) {
        return node.distributed({.name = had_journal ? "journaled-data" : "data"});
      });
      CHECK(jobs.has_job(c));
    });
  }
}

}  // namespace

}  // namespace distributed_storage_test
