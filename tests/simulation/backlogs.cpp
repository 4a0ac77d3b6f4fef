// Handlers that cost time and have bugs, under load that does not wait.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include <doctest/doctest.h>

#include "support/backlog_scenarios.hpp"
#include "support/seed_search.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::backlogs;
using simulation::cluster;

TEST_CASE("simulation/backlogs: a service recovers from a bad day") {
  support::explore(run_bad_day);
}

TEST_CASE("simulation/backlogs: a request that only waits is not repeated") {
  (void)run_patient_requests(1);
}

TEST_CASE("simulation/backlogs: a leave waits for a handler that blocks the only worker") {
  service s;
  s.kept_in = storage::database;
  s.workers = 1;
  s.caller = std::nullopt;
  (void)s.run(1, [&](cluster& c) {
    const unsigned owner = s.owner_of("0");
    s.desk("0").tell(Told{s.numbered({.work_ms = 17'000, .occupies = true, .persists = true})});
    (void)s.offer({10, duration::seconds(20), {.work_ms = 1}});
    c.run_for(duration::milliseconds(200));

    c[owner].stop();  // the run fails if the entity starts elsewhere meanwhile

    CHECK(s.read("0").size() == 1);
  });
}

TEST_CASE("simulation/backlogs: commands that throw fail alone") {
  (void)run_throwing_commands(1);
  (void)run_throwing_commands(2);
}

TEST_CASE("simulation/backlogs: a hosted type keeps the promises without any option") {
  uses_host = true;
  const std::shared_ptr<void> resets(nullptr, [](void* /*none*/) { uses_host = false; });

  SUBCASE("a stall") { (void)run_stall(1, true); }
  SUBCASE("twice the capacity") { (void)run_overload(1, 2, true, 0); }
  SUBCASE("ten times the capacity") { (void)run_overload(1, 10, true, std::nullopt); }
  SUBCASE("many entities") { (void)run_many_starts(1, 2); }
  SUBCASE("a queue that stands") { (void)run_standing_queue(2); }
  SUBCASE("a blocked handler") { (void)run_blocked_handler(1); }
  SUBCASE("deliveries") { (void)run_delivery_flood(1); }
  SUBCASE("a join") { (void)run_move(1, true, true); }
  SUBCASE("a leave") { (void)run_move(1, false, true); }
  SUBCASE("commands that throw") { (void)run_throwing_commands(2); }
  SUBCASE("a reminder that crashes") { (void)run_crashes(1, false); }
}

TEST_CASE("simulation/backlogs: an oversized event fails only its command") {
  service s;
  (void)s.run(1, [&](cluster& /*c*/) {
    const Job large = s.numbered({.persists = true, .has = bug::oversized});
    auto plain = s.system().ask<Call>(s.desk("0"), large);
    auto once = s.system().ask<Call>(s.desk("0").exactly_once(), large);
    auto good = s.system().ask<Call>(s.desk("0"), s.numbered({.persists = true}));

    CHECK(std::move(plain).wait().error() == errc::persist_failed);
    CHECK(std::move(once).wait().error() == errc::too_large);
    CHECK(std::move(good).get());
    CHECK(s.read("0").size() == 1);
    CHECK(s.runs[large.id] == 2);
    CHECK(s.metric("casty_actor_restarts_total") == 0);
  });
}

TEST_CASE("simulation/backlogs: offer_load has its rate, and does not wait for replies") {
  service s;
  (void)s.run(1, [&](cluster& c) {
    s.desk("0").tell(Told{s.numbered({.work_ms = 60'000})});
    const duration began = c.now();
    const tally& all = s.offer({.per_second = 200, .lasts = 10s, .job = {}});
    c.run_for(20s);

    CHECK(static_cast<double>(all.requests.size()) == doctest::Approx(2000).epsilon(0.1));
    CHECK(all.requests.back().began < began + 10s);
    CHECK(all.share_of_replies({}) == 0);
    CHECK_THROWS_AS(c.offer_load(0, 1s, [] {}), casty::error);
  });
}

TEST_CASE("simulation/backlogs: an occupied worker runs no actor, and its node stays a member") {
  service s;
  s.options.num_shards = 1;
  s.caller = std::nullopt;
  (void)s.run(1, [&](cluster& c) {
    const unsigned owner = s.owner_of("0");
    const duration began = c.now();
    s.desk("0").tell(Told{s.numbered({.work_ms = 30'000, .occupies = true})});

    CHECK(s.system().ask<Call>(s.desk("0"), Job{}).within(60s).get());
    CHECK(c.now() - began >= 30s);
    CHECK(c.now() - began < 31s);
    CHECK(s.owner_of("0") == owner);
    CHECK_THROWS_AS(c[owner].occupy(1s), casty::error);
  });
}

TEST_CASE("simulation/backlogs: a bug belongs to its key and its seed") {
  const auto bugs_of = [](std::uint64_t seed) {
    std::string bugs;
    (void)service().run(seed, [&](cluster& c) {
      for (int key = 0; key < 1000; ++key) {
        bugs += c.has_bug(std::to_string(key), 10) ? 'x' : '.';
        CHECK(c.has_bug(std::to_string(key), 10) == (bugs.back() == 'x'));
      }
    });
    return bugs;
  };
  const std::string first = bugs_of(1);

  CHECK(static_cast<double>(std::ranges::count(first, 'x')) == doctest::Approx(100).epsilon(0.3));
  CHECK(bugs_of(1) == first);
  CHECK(bugs_of(2) != first);
}

}  // namespace
