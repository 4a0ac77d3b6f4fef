// The promises of support/messages_journals.hpp, with settings and faults from each seed.
#include <doctest/doctest.h>

#include "support/messages_scenarios.hpp"
#include "support/seed_search.hpp"

namespace {

TEST_CASE("sharding/wake/wake_list: each reminder is applied once under random faults") {
  support::explore(support::messages::run_reminders);
}

TEST_CASE("sharding/wake/wake_list: reminders follow jumping clocks under random faults") {
  support::explore(support::messages::run_clock_jumps);
}

TEST_CASE("sharding/wake/wake_list: transfers keep the total under random faults") {
  support::explore(support::messages::run_transfers);
}

TEST_CASE("sharding/wake/wake_list: poison and full disks lose nothing under random faults") {
  support::explore(support::messages::run_poison_and_full_disks);
}

TEST_CASE("sharding/wake/wake_list: a commit that arrives late is not left without an entry") {
  support::explore(support::messages::run_late_commit);
  support::explore(support::messages::run_unconfirmed_commit);
}

TEST_CASE("sharding/wake/wake_list: a late repetition of a delivery is not applied") {
  support::explore(support::messages::run_late_repetition);
}

TEST_CASE("sharding/wake/wake_list: an entity that stops writes no unannounced batch") {
  support::explore(support::messages::run_stop_with_open_batch);
}

TEST_CASE("sharding/wake/wake_list: a former owner grants no ticket") {
  support::explore(support::messages::run_paused_announcement);
}

TEST_CASE("sharding/wake/wake_list: the floor does not apply to the deliveries of another list") {
  support::explore(support::messages::run_former_list);
}

TEST_CASE("sharding/wake/wake_list: a report keeps the announcements made during its wake-up") {
  CHECK_NOTHROW(support::messages::run_overtaken_report(1));
}

}  // namespace
