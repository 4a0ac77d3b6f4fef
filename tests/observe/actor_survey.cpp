// The survey of actors that await many others, or run on local workers.
#include "observe/actor_survey.hpp"

#include <chrono>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/observe/observer.hpp"
#include "casty/runtime/ask_many.hpp"
#include "casty/runtime/local_worker.hpp"
#include "observe/station.hpp"
#include "support/recording_machine.hpp"

namespace actor_survey_test {

using namespace recording_machine;
using namespace std::chrono_literals;
namespace detail = casty::detail;
namespace observe = casty::observe;

struct Gather {
  std::vector<casty::actor_ref<Count>> targets;
  bool needs_all;
  bool uses_future = false;
};
struct Gatherer : casty::protocol<Gather, Count> {};

casty::behavior<Gatherer> gatherer() {
  return casty::behaviors::receive<Gatherer>(
      [](const Count& /*m*/) { return 0; },
      [](casty::actor_context<Gatherer>& ctx, Gather m) -> casty::task<casty::behavior<Gatherer>> {
        co_await ctx.sleep(1ms);  // until all actors are suspended
        if (m.uses_future) {
          auto asked = ctx.system().ask_all<Count>(m.targets);
          (void)co_await asked;
        } else if (m.needs_all) {
          auto asked = ctx.ask_all<Count>(m.targets);
          (void)co_await asked;
        } else {
          auto asked = ctx.ask_any<Count>(m.targets);
          (void)co_await asked;
        }
        co_return casty::behaviors::same;
      });
}

observe::actor_survey survey_of(casty::testkit::test_system& system) {
  const auto take = [&](detail::worker_pool& pool, detail::census::visitor visit) {
    const auto census = std::make_shared<detail::census>(std::move(visit), [] {});
    for (const detail::worker* const each : pool.all_workers()) {
      begin_census(census, *each->inbox);
    }
    system.run();
    return observe::census_result();
  };
  return observe::survey_actors(pool_of(*detail::services_of(system)), take);
}

TEST_CASE("observe/actor_survey: a cycle passes an ask_all, and the last target of an ask_any") {
  bench slow;
  slow.hold();
  const casty::local_worker gui(slow.system);
  const auto first = slow.system.spawn(gatherer(), "first");
  const auto second = slow.system.spawn(gatherer(), "second", {.on = &gui});
  Gather gather{{slow.ref, second, slow.ref}, true};
  SUBCASE("of an actor") {}
  SUBCASE("of a system") { gather.uses_future = true; }
  SUBCASE("another target can still end an ask_any") { gather.needs_all = false; }

  first.tell(gather);
  second.tell(Gather{{first}, false});
  slow.system.advance(500ms);
  const observe::actor_survey survey = survey_of(slow.system);

  REQUIRE(survey.cycles.size() == (gather.needs_all ? 1 : 0));
  for (const auto& cycle : survey.cycles) {
    CHECK(cycle.at(0).awaited.text == "Count to /user/second");
    CHECK(cycle.at(1).awaited.text == "Count to /user/first");
  }
}

TEST_CASE("observe/actor_survey: a paused local worker blocks neither a survey nor the readiness") {
  Numbers seen;
  casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  casty::observer observer(system);
  observer.set_ready();
  casty::local_worker gui(system);
  send_jobs(system.spawn(machine(seen), {}, {.on = &gui}), 100);

  std::thread([&] {
    CHECK(observe::survey_actors(pool_of(*detail::services_of(system))).mailboxes.empty());
    CHECK_FALSE(observe::station::of_system(system)->views().check_ready().has_value());
  }).join();

  gui.run_for(1h);
  CHECK(seen == then_jobs({}, 100));
}

}  // namespace actor_survey_test
