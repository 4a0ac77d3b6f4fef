// The storage of `distributed()`, while a cluster takes the edition and gives it up again.
#include "casty/ddata/distributed.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include <doctest/doctest.h>

#include "casty/ddata.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace distributed_edition_test {

using namespace std::chrono_literals;
using casty::simulation::cluster;

namespace {

struct Jobs {
  void run(const char* storage, std::uint32_t edition,
           const std::function<void(cluster&)>& scenario) {
    options.length = {};
    options.node.storage = storage;
    options.node.data_dir = "data";
    options.node.edition = edition;
    const auto start = [](casty::simulation::node& node) {
      (void)node.system().distributed();
      node.system().started();
    };
    (void)casty::simulation::run(options, start, [&](cluster& c) {
      c.run_for(10s);
      add_job(c, 0);
      scenario(c);
    });
  }
  void add_job(cluster& c, unsigned node) {
    (void)c[node].system().distributed().queue<int>("jobs").enqueue(1).get();
    ++added;
  }
  void check_jobs(cluster& c) const {
    for (unsigned node = 0; node < 3; ++node) {
      CHECK(c[node].system().distributed().queue<int>("jobs").size().get() == added);
    }
  }
  void update_to(cluster& c, std::uint32_t edition) {
    options.node.edition = edition;  // a node reads them at each start
    for (unsigned node = 0; node < 3; ++node) {
      c[node].stop();
      c[node].start();
      c.run_for(20s);
      add_job(c, node);
      check_jobs(c);
    }
  }

  support::recorded_log log;
  casty::simulation::options options = log.with(support::three_founders(1));
  std::uint64_t added = 0;
};

TEST_CASE("ddata/distributed: with the edition, its data survives a restart of all nodes") {
  for (const char* const storage : {"sqlite:events", "postgresql:///jobs"}) {
    Jobs jobs;
    jobs.run(storage, 2027, [&jobs](cluster& c) {
      CHECK(jobs.log.count() == 0);
      for (unsigned node = 0; node < 3; ++node) {
        c[node].kill();
      }
      c.heal();
      c.run_for(30s);

      jobs.check_jobs(c);
    });
  }
}

TEST_CASE("ddata/distributed: the edition leaves data in memory where it is") {
  for (const char* const storage : {"sqlite:events", "postgresql:///jobs"}) {
    Jobs jobs;
    jobs.run(storage, 0, [&jobs](cluster& c) {
      CHECK(jobs.log.count("is only in memory") == 3);

      jobs.update_to(c, 2027);
      CHECK(jobs.log.count("stays in memory") == 3);

      jobs.update_to(c, 0);
    });
  }
}

}  // namespace

}  // namespace distributed_edition_test
