// Hosted entities on disks that fail for a while.
#include "simulation/disk.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "support/admin_request.hpp"
#include "support/recorded_log.hpp"

namespace simulated_disk_test {

using namespace std::chrono_literals;
using casty::simulation::cluster;
using casty::simulation::disk_state;
using doctest::Contains;

struct Add {
  casty::reply_to<std::int64_t> reply_to;
};
struct Added {};
constexpr casty::entity_type<Add> sums("sums");
constexpr int sum_count = 12;

casty::entity_behavior<Add> sum() {
  return casty::behaviors::entity(
      std::int64_t{0}, casty::on_event<Added>([](std::int64_t& total, Added) { ++total; }),
      casty::on_command<Add>(
          [](casty::entity_context<Add, Added>& ctx, const std::int64_t& total, const Add& /*m*/) {
            ctx.persist(Added{});
            return total + 1;
          }));
}

struct service {
  void run(std::uint64_t seed, const std::function<void(cluster&)>& scenario) {
    casty::simulation::options options{.seed = seed, .nodes = 4, .length = {}};
    options.clients = 1;
    options.node.data_dir = "data";
    options.node.storage = "sqlite:events";
    const auto program = [this](casty::simulation::node& node) {
      if (!node.is_client()) {
        casty::entity_options hosted{.num_shards = 6};
        if (has_own_journal) {
          hosted.journal = node.journal("own");
        }
        (void)node.system().host(sums, sum(), hosted);
        node.system().started();
      }
    };
    (void)casty::simulation::run(log.with(options), program, [&](cluster& c) {
      c.run_for(10s);
      add_to_all(c, 1);
      scenario(c);
    });
  }

  static void add_to_all(cluster& c, std::int64_t expected) {
    for (int id = 0; id < sum_count; ++id) {
      const auto reply = c[3].system().ask<Add>(sums[std::to_string(id)].exactly_once(60s)).wait();
      REQUIRE(support::error_text(reply) == "");
      CHECK(*reply == expected);
    }
  }
  // Each member meets the failure of its disk.
  static void write_during(cluster& c, casty::duration span) {
    for (int id = 0; id < sum_count; ++id) {
      (void)c[3].system().ask<Add>(sums["other " + std::to_string(id)].exactly_once(span));
    }
    c.run_for(span);
  }
  static void set_disks(cluster& c, disk_state state) {
    for (unsigned each = 0; each < 3; ++each) {
      c[each].set_disk(state);
    }
  }

  bool has_own_journal = false;
  support::recorded_log log;
};

TEST_CASE("simulation/disk: a cluster serves within 15 s after its disks have failed") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    service s;
    s.has_own_journal = seed % 4 < 2;
    s.run(seed, [&](cluster& c) {
      service::set_disks(c, seed % 2 == 0 ? disk_state::failing : disk_state::failing_syncs);
      service::write_during(c, static_cast<std::int64_t>(seed) * 2s);
      service::set_disks(c, disk_state::good);
      const casty::duration repaired_at = c.now();

      service::add_to_all(c, 2);

      CHECK(c.now() - repaired_at < 15s);
    });
    CHECK(s.log.count("this node was removed") == 0);
    CHECK_FALSE(s.log.has_in_field("casty cluster recover"));
  }
}

TEST_CASE("simulation/disk: two nodes keep their logs through errors, and outlast the third") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    service().run(seed, [&](cluster& c) {
      service::set_disks(c, disk_state::failing);
      c[static_cast<unsigned>(seed % 3)].kill();
      service::write_during(c, 8s);
      service::set_disks(c, disk_state::good);

      service::add_to_all(c, 2);
    });
  }
}

TEST_CASE("simulation/disk: a node starts on a bad disk, names it, and joins later") {
  for (const disk_state state : {disk_state::full, disk_state::failing}) {
    service().run(1, [&](cluster& c) {
      c[0].kill();
      c[0].set_disk(state);
      c[0].start();
      c.run_for(20s);
      CHECK(support::admin_request(c, 0, "status").c_str() ==
            Contains(state == disk_state::full ? "disk_full" : "disk_error"));

      c[0].set_disk(disk_state::good);

      c.eventually("it joins", [&] { return c[0].system().members().size() == 3; }, 15s);
      service::add_to_all(c, 2);
    });
  }
}

}  // namespace simulated_disk_test
