#include "runtime/state/timer_wheel.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"

namespace {

using casty::detail::timer_node;
using casty::detail::timer_wheel;

constexpr std::int64_t ms = 1'000'000;

TEST_CASE("runtime/state/timer_wheel: a timer fires at its due time, and not a nanosecond before") {
  for (const std::int64_t due : {std::int64_t{1}, std::int64_t{63}, std::int64_t{64}, ms, 50 * ms,
                                 64 * ms + 1, 300'000 * ms, INT64_MAX / 2, INT64_MAX - 1}) {
    CAPTURE(due);
    timer_wheel wheel;
    timer_node timer;
    timer.due = due;
    wheel.set(timer);
    CHECK(wheel.next_due() == due);
    CHECK(wheel.pop(due - 1) == nullptr);
    CHECK(timer_wheel::is_set(timer));
    CHECK(wheel.next_due() == due);
    CHECK(wheel.pop(due) == &timer);
    CHECK_FALSE(timer_wheel::is_set(timer));
    CHECK(wheel.next_due() == INT64_MAX);
  }
}

TEST_CASE("runtime/state/timer_wheel: a cancelled timer does not fire, and can be set again") {
  timer_wheel wheel;
  timer_node timer;
  timer.due = 100 * ms;
  wheel.set(timer);
  timer_wheel::cancel(timer);
  timer_wheel::cancel(timer);
  CHECK(wheel.pop(200 * ms) == nullptr);

  timer.due = 300 * ms;
  wheel.set(timer);
  CHECK(wheel.pop(299 * ms) == nullptr);
  CHECK(wheel.pop(300 * ms) == &timer);
}

TEST_CASE("runtime/state/timer_wheel: timers far in the future are kept, past ones fire at once") {
  timer_wheel wheel;
  timer_node never;
  never.due = INT64_MAX;
  wheel.set(never);
  timer_node past;
  CHECK(wheel.pop(1000 * ms) == nullptr);
  past.due = 5;
  wheel.set(past);
  CHECK(wheel.pop(1000 * ms) == &past);
  CHECK(wheel.pop(INT64_MAX / 2) == nullptr);
  CHECK(timer_wheel::is_set(never));
  timer_wheel::cancel(never);
}

// A worker that sleeps until `next_due` must not wake up again and again without a due timer.
TEST_CASE("runtime/state/timer_wheel: next_due is later than now after all due timers have fired") {
  timer_wheel wheel;
  std::array<timer_node, 3> timers;
  timers[0].due = 100 * ms;
  timers[1].due = 890 * ms;
  timers[2].due = 900 * ms;
  for (timer_node& each : timers) {
    wheel.set(each);
  }
  timer_wheel::cancel(timers[0]);
  timer_wheel::cancel(timers[1]);

  int looks = 0;
  std::int64_t now = 0;
  while (wheel.pop(now) == nullptr) {
    REQUIRE(wheel.next_due() > now);
    now = wheel.next_due();
    ++looks;
  }
  CHECK(now == 900 * ms);
  CHECK(looks <= 3);
}

// The model is a map from due times to timers, in the order in which they were set.
TEST_CASE(
    "runtime/state/timer_wheel: behaves like a sorted list, for any sequence of sets, cancels and "
    "steps") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    casty::testkit::seeded_random generator(seed);
    timer_wheel wheel;
    std::multimap<std::int64_t, timer_node*> model;
    std::vector<std::unique_ptr<timer_node>> timers;
    std::int64_t now = 0;
    for (int round = 0; round < 3000; ++round) {
      const std::uint64_t drawn = generator.next();
      if (drawn % 4 != 0) {
        auto timer = std::make_unique<timer_node>();
        timer->due = now + static_cast<std::int64_t>((drawn >> 8) % (2ULL << (drawn % 44)));
        wheel.set(*timer);
        model.emplace(timer->due, timer.get());
        timers.push_back(std::move(timer));
      } else if (drawn % 8 == 0 && !model.empty()) {
        timer_wheel::cancel(*model.begin()->second);
        model.erase(model.begin());
      } else {
        now += static_cast<std::int64_t>((drawn >> 8) % (2ULL << (drawn % 40)));
        while (timer_node* due = wheel.pop(now)) {
          REQUIRE(!model.empty());
          REQUIRE(due == model.begin()->second);
          model.erase(model.begin());
        }
        REQUIRE((model.empty() || model.begin()->first > now));
        REQUIRE(wheel.next_due() > now);
        REQUIRE(wheel.next_due() <= (model.empty() ? INT64_MAX : model.begin()->first));
      }
    }
  }
}

}  // namespace
