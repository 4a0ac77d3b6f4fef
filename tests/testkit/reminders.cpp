#include "casty/testkit/reminders.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

#include "casty/testkit/behavior_kit.hpp"
#include "support/alarm_clock.hpp"

namespace {

using namespace alarm_clock;
using namespace std::chrono_literals;

alarm_effect set_two(context& ctx) {
  ctx.reminders().every("daily", Ring{"wake up"}, 24h);
  ctx.reminders().once("tea", RingSlowly{"ready"}, 3min);
  return behaviors::same;
}

}  // namespace

TEST_CASE("testkit/reminders: reminders_of returns typed reminders, the earliest first") {
  alarm_hooks hooks;
  const casty::journal journal = casty::in_memory_journal();
  casty::testkit::test_system system;
  system.ask<Run>(system.spawn(alarm_in(journal, hooks)), set_two).get();

  // part: a plain actor
  const auto reminders = casty::testkit::reminders_of(system, journal, "alarm");
  REQUIRE(reminders.size() == 2);
  CHECK(reminders[0].key == "tea");
  CHECK(reminders[0].due == std::chrono::sys_days(2026y / 1 / 1) + 3min);
  CHECK(reminders[1].interval == 24h);
  CHECK(reminders[1].message<Ring>().text == "wake up");
  // end of part
  CHECK(reminders[0].interval == 0s);
  CHECK_FALSE(reminders[0].is<Ring>());
  CHECK_THROWS_AS((void)reminders[0].message<Ring>(), casty::error);
  CHECK_THROWS_AS((void)casty::testkit::reminders_of(system, journal, "alram"), casty::error);
}

TEST_CASE("testkit/reminders: reminders_of reads all pages") {
  running_alarm alarm;
  alarm.once("first", 1h);
  alarm.every("tick", 1s);
  alarm.system.advance(20min);
  alarm.once("last", 1h);

  CHECK(alarm.keys() == texts{"tick", "first", "last"});
}

TEST_CASE("testkit/reminders: the timer of reminders is not an effect in a behavior_kit") {
  alarm_hooks hooks;
  casty::testkit::behavior_kit kit(alarm_in(casty::in_memory_journal(), hooks));
  const auto cancel = [](context& ctx) {
    ctx.reminders().cancel("daily");
    return behaviors::same;
  };

  kit.run(Run{set_two, casty::ignored});
  kit.advance(1h);

  CHECK(kit.ask<Run>(cancel).value() == "ready");
  kit.expect_no_effects();
}
