// Calls to the outside keep the promises of the manual while services, storage and nodes fail.
#include "persistence/entities/outside_calls.hpp"

#include <doctest/doctest.h>

#include "support/call_days.hpp"
#include "support/seed_search.hpp"

namespace {

TEST_CASE("persistence/entities/outside_calls: calls fit their model on each kind of bad day") {
  support::explore(support::call_model::run_any_day, "the commits of a call are counted");
}

TEST_CASE(
    "persistence/entities/outside_calls: up to abandoned_max hung attempts free their slots") {
  CHECK_NOTHROW(support::call_model::run_hung_attempts(0));
  CHECK_NOTHROW(support::call_model::run_hung_attempts(2));
}

TEST_CASE("persistence/entities/outside_calls: by default, hung attempts free their slots") {
  CHECK_NOTHROW(support::call_model::run_hung_attempts_by_default());
}

}  // namespace
