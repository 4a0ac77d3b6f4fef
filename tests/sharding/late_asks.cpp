// Entities skip the asks of callers that have given up.
#include "sharding/late_asks.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/backlog_scenarios.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::backlogs;
using simulation::cluster;

TEST_CASE("sharding/late_asks: an overloaded entity keeps its goodput, and recovers") {
  for (const bool is_once : {false, true}) {
    CAPTURE(is_once);
    for (const std::optional<unsigned> caller : {std::optional(0U), std::optional(1U), {}}) {
      (void)run_overload(1, 2, is_once, caller);
    }
    (void)run_overload(2, 10, is_once, is_once ? std::nullopt : std::optional(0U));
  }
}

TEST_CASE("sharding/late_asks: retries do not keep a stall alive") {
  (void)run_stall(1, false);
  (void)run_stall(2, true);
}

TEST_CASE("sharding/late_asks: a burst that ends in time loses nothing") {
  service s;
  s.options.skips_late = true;
  (void)s.run(1, [&](cluster& c) {
    const tally& burst = s.offer({.per_second = 2000, .lasts = 100ms});
    c.run_for(10s);

    CHECK(burst.requests.back().ended > burst.requests.back().began + 3s);
    CHECK(burst.share_of_replies({}) == 1);
  });
}

TEST_CASE("sharding/late_asks: impatient callers do not harm patient ones") {
  service s;
  s.options.skips_late.reset();
  s.configuration = "[actors.desks.sharding]\nskips_late = true";
  (void)s.run(1, [&](cluster& c) {
    s.desk("0").tell(Told{s.numbered({.work_ms = 7000})});
    const tally& hasty = s.offer({.per_second = 20, .lasts = 5s, .timeout = 1s});
    const tally& patient = s.offer({.per_second = 10, .lasts = 5s, .timeout = 10s});
    c.run_for(20s);

    CHECK(patient.share_of_replies({}) == 1);
    CHECK(s.runs.size() == 1 + patient.requests.size());
    CHECK(s.metric("casty_asks_skipped_total") == static_cast<double>(hasty.requests.size()));
    CHECK(s.log.count("entities are overloaded") == 1);
    CHECK(s.findings().find("overloaded_entity: The entity '0' of 'desks' skips late asks") !=
          std::string::npos);
  });
}

TEST_CASE("sharding/late_asks: tells, and futures that nobody awaits, are never skipped") {
  service s;
  s.options.skips_late = true;
  (void)s.run(1, [&](cluster& c) {
    s.desk("0").tell(Told{s.numbered({.work_ms = 20'000})});
    s.system().ask<Call>(s.desk("0"), s.numbered({})).then([](const auto& /*reply*/) {});
    const std::int64_t skipped = s.last_id();
    s.desk("0").tell(Told{s.numbered({})});
    (void)s.system().ask<Call>(s.desk("0"), s.numbered({}));
    auto later = s.system().ask<Call>(s.desk("0"), s.numbered({}));
    c.run_for(30s);

    CHECK(std::move(later).get());
    CHECK(s.count_run(1, 5) == 4);
    CHECK_FALSE(s.runs.contains(skipped));
  });
}

TEST_CASE("sharding/late_asks: without the option, all asks run, and a warning names it") {
  service s;
  (void)s.run(1, [&](cluster& c) {
    const tally& all = s.offer({.per_second = 2 * capacity, .lasts = 60s});
    c.run_for(130s);

    CHECK(all.share_of_replies({}) < 0.2);
    CHECK(s.runs.size() == all.requests.size());
    CHECK(s.log.count("skips_late") == 1);
  });
}

struct Question {
  casty::reply_to<bool> reply_to;
};

TEST_CASE("sharding/late_asks: a plain actor sees that an ask is late, also on another node") {
  service s;
  std::vector<casty::reply_to<bool>> open;
  (void)s.run(1, [&](cluster& c) {
    const auto near = c[0].system().spawn(casty::behaviors::receive<Question>([&](Question m) {
                                            open.push_back(std::move(m.reply_to));
                                            return casty::behaviors::same;
                                          }),
                                          "slow");
    const auto far = c[1].system().lookup<Question>("/user/slow", c[0].address()).get();
    c[0].system().ask<Question>(near).within(4s).then([](const auto& /*reply*/) {});
    c[1].system().ask<Question>(far).within(4s).then([](const auto& /*reply*/) {});

    c.run_for(1900ms);
    REQUIRE(open.size() == 2);
    CHECK((!open[0].is_late() && !open[1].is_late()));
    c.run_for(500ms);
    CHECK((open[0].is_late() && open[1].is_late()));
    c.run_for(10s);
    CHECK((open[0].is_late() && open[1].is_late()));
    open.clear();
  });
}

}  // namespace
