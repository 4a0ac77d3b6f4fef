// Requests and stored work cannot starve each other.
#include "persistence/messages/work_queue.hpp"

#include <chrono>
#include <cstdint>

#include <doctest/doctest.h>

#include "support/backlog_scenarios.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::backlogs;

TEST_CASE("persistence/messages/work_queue: requests and 10,000 deliveries share an entity") {
  (void)run_delivery_flood(1);
}

TEST_CASE("persistence/messages/work_queue: a reminder as slow as its interval delays no read") {
  service s;
  (void)s.run(1, [&](simulation::cluster& c) {
    const std::int64_t tick =
        s.store("0", {.job = {.work_ms = 1000}, .delay_ms = 1000, .repeats = true});
    const tally& reads = s.offer({.per_second = 10, .lasts = 120s, .timeout = 2s});
    c.run_for(125s);

    CHECK(reads.share_of_replies({}) == 1);
    CHECK(s.runs[tick] > 60);
  });
}

}  // namespace
