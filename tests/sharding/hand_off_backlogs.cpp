// A shard should move while its entities are busy.
#include "sharding/hand_off.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "support/backlog_scenarios.hpp"
#include "support/seed_range.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::backlogs;
using simulation::cluster;

TEST_CASE("sharding/hand_off: a join or a leave loses no backlog, and runs no entity twice") {
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(10) / 3; ++seed) {
    for (const bool joins : {true, false}) {
      CAPTURE(joins);
      (void)run_move(seed, joins, false);
      (void)run_move(seed, joins, true);
    }
  }
}

TEST_CASE("sharding/hand_off: a finding names the entity that keeps its shard from moving") {
  service s;
  s.members = 4;
  s.options.num_shards = 4;
  (void)s.run(1, [&](cluster& c) {
    for (int id = 0; id < 12; ++id) {
      s.desk(std::to_string(id)).tell(Told{s.numbered({.work_ms = 60'000})});
    }
    c[3].start();
    c.run_for(30s);

    CHECK(s.metric("casty_shard_moves_delayed_total") >= 1);
    CHECK(s.findings().find("delayed_move: The entity '") != std::string::npos);
  });
}

TEST_CASE("sharding/hand_off: a leave ends the pause of a restart, so good tells are handled") {
  service s;
  s.caller = std::nullopt;
  (void)s.run(1, [&](cluster& c) {
    const unsigned owner = s.owner_of("0");
    for (int each = 0; each < 20; ++each) {
      s.desk("0").tell(Told{s.numbered({.has = bug::throws})});
      s.desk("0").tell(Told{s.numbered({.persists = true})});
    }
    c.run_for(27s);
    c[owner].stop();

    CHECK(s.read("0").size() == 20);
  });
}

TEST_CASE("sharding/hand_off: a leave ends at its limit, and logs what an entity loses") {
  service s;
  s.caller = std::nullopt;
  s.options.num_shards = 1;
  (void)s.run(1, [&](cluster& c) {
    const unsigned owner = s.owner_of("slow");
    for (int each = 0; each < 100; ++each) {
      s.desk("slow").tell(Told{s.numbered({.work_ms = 1000})});
    }
    c.run_for(100ms);
    const tally& others = s.offer({10, 30s, {.persists = true}, 3, 15s, true});
    std::size_t told = 0;
    c.offer_load(10, 30s, [&] {
      s.desk("steady").tell(Told{s.numbered({.work_ms = 40, .persists = true})});
      ++told;
    });
    const duration began = c.now();
    c[owner].stop();

    CHECK(c.now() - began <= 22s);
    CHECK(s.log.count("an entity is stopped before the end of its backlog") == 1);
    c.run_for(40s);
    CHECK(others.share_of_replies({}) == 1);
    CHECK(others.replies_per_second(began + 8s, began + 16s) > 5);
    CHECK(s.read("steady").size() == told);
    CHECK(s.owner_of("slow") != owner);
  });
}

}  // namespace
