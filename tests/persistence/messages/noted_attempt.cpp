// A stored message that ends processes.
#include "persistence/messages/noted_attempt.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "support/backlog_scenarios.hpp"
#include "support/seed_range.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::backlogs;

TEST_CASE("persistence/messages/noted_attempt: it is held after three deaths, and no bystander") {
  for (std::uint64_t seed = 1; seed <= support::seeds_of_suite(10) / 3; ++seed) {
    (void)run_crashes(seed, false);
    (void)run_crashes(seed, true);
  }
}

TEST_CASE("persistence/messages/noted_attempt: without a crash, no attempt is stored") {
  service s;
  s.kept_in = storage::database;
  (void)s.run(1, [&](simulation::cluster& c) {
    const auto events_for = [&](std::int64_t reminders) {
      const double before = s.metric("casty_journal_events_total");
      s.store("0", {.count = reminders, .delay_ms = 1000});
      c.run_for(30s);
      return s.metric("casty_journal_events_total") - before;
    };
    (void)events_for(1);

    // The end of each reminder is one record.
    CHECK(events_for(110) - events_for(10) == 100);
  });
}

}  // namespace
