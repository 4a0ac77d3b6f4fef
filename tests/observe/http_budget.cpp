#include "observe/http_budget.hpp"

#include <cstddef>
#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace http_budget_test {

using casty::observe::http_budget;
using casty::observe::stream_event;

stream_event event_of(std::size_t bytes) { return std::make_shared<const std::string>(bytes, 'x'); }

TEST_CASE("observe/http_budget: a full budget admits only small bodies, until a share ends") {
  http_budget budget;
  http_budget::share late(budget);
  {
    http_budget::share first(budget);
    REQUIRE(first.resize(http_budget::bytes_max));

    CHECK(late.resize(http_budget::small_bytes));
    CHECK_FALSE(late.resize(http_budget::small_bytes + 1));
    CHECK_FALSE(late.resize(SIZE_MAX));
  }
  CHECK(late.resize(http_budget::bytes_max));
}

TEST_CASE("observe/http_budget: a shared event counts once, until its last stream drops it") {
  http_budget budget;
  http_budget::share rest(budget);
  const stream_event event = event_of(20'000);
  REQUIRE(rest.resize(http_budget::bytes_max - event->size()));

  stream_event first = budget.count(event);
  stream_event second = budget.count(event);
  first.reset();

  CHECK(second.get() == event.get());
  CHECK_FALSE(budget.count(event_of(20'000)));
  second.reset();
  CHECK(rest.resize(http_budget::bytes_max));
}

TEST_CASE("observe/http_budget: events leave half of the budget to requests") {
  http_budget budget;
  http_budget::share request(budget);

  const stream_event stalled = budget.count(event_of(http_budget::event_bytes_max));

  CHECK(stalled);
  CHECK_FALSE(budget.count(event_of(20'000)));
  CHECK(request.resize(http_budget::bytes_max / 2));
}

}  // namespace http_budget_test
