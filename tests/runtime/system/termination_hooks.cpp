#include "runtime/system/termination_hooks.hpp"

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/config/load.hpp"
#include "casty/testkit/test_system.hpp"

namespace termination_hooks_test {

namespace behaviors = casty::behaviors;
using casty::duration;
using casty::termination_hold;
using Lines = std::vector<std::string>;

struct Drain {
  termination_hold hold;
};

// Needs a second to end its work.
casty::behavior<Drain> server(Lines& steps) {
  return behaviors::receive<Drain>([&steps](casty::actor_context<Drain>& ctx,
                                            Drain request) -> casty::task<casty::behavior<Drain>> {
    co_await ctx.sleep(duration::seconds(1));
    ctx.system().spawn(server(steps));  // the system works as usual
    steps.emplace_back("drained");
    request.hold.release();
    co_return behaviors::same;
  });
}

casty::system_options logging_to(Lines& log) {
  return {.log = casty::log_level::warning, .log_to = [&log](const casty::log_line& line) {
            log.push_back(std::string(line.text) + ": " +
                          std::string(line.fields.begin()->value.text()));
          }};
}

TEST_CASE("runtime/termination_hooks: hooks run in reverse order, and their holds delay the end") {
  Lines steps;
  casty::testkit::test_system system(1);
  const auto actor = system.spawn(server(steps));
  const auto first = system.before_termination("first", [&] { steps.emplace_back("first"); });
  const auto second = system.before_termination("second", [&](termination_hold hold) {
    steps.emplace_back(system.is_terminating() ? "second" : "too early");
    actor.tell(Drain{std::move(hold)});
  });
  CHECK_FALSE(system.is_terminating());

  CHECK(system.terminate(duration::milliseconds(100)));
  CHECK(system.terminate());

  CHECK(steps == Lines{"second", "first", "drained"});
}

TEST_CASE("runtime/termination_hooks: a hook ends with its registration") {
  int calls = 0;
  const auto captured = std::make_shared<int>();
  casty::testkit::test_system system(1);
  auto hook = system.before_termination("gone", [&calls, captured] { ++calls; });

  hook = {};
  CHECK(captured.use_count() == 1);
  system.terminate();

  CHECK(calls == 0);
  CHECK_THROWS_AS((void)system.before_termination("late", [] {}), casty::error);
}

TEST_CASE("runtime/termination_hooks: a hold delays the end for the drain timeout, and is logged") {
  Lines log;
  casty::system_options options = logging_to(log);
  duration expected = duration::seconds(5);
  SUBCASE("by default") {}
  SUBCASE("as configured") {
    options.config = casty::parse_config("[system]\ndrain_timeout_seconds = 2");
    expected = duration::seconds(2);
  }
  SUBCASE("as in the options") { options.drain_timeout = expected = duration::seconds(7); }
  termination_hold kept;  // it outlives the system
  casty::testkit::test_system system(1, options);
  const auto hook =
      system.before_termination("http", [&](termination_hold hold) { kept = std::move(hold); });
  const duration began = system.now();

  CHECK(system.terminate());

  CHECK(system.now() - began == expected);
  CHECK(log == Lines{"a termination hook has not ended within the drain timeout: http"});
}

TEST_CASE("runtime/termination_hooks: the log names a hook while it blocks") {
  Lines log;
  casty::system_options options = logging_to(log);
  options.log = casty::log_level::info;
  casty::testkit::test_system system(1, options);
  Lines seen;
  const auto hook = system.before_termination("http", [&] { seen = log; });

  CHECK(system.terminate());

  CHECK(seen == Lines{"a termination hook begins: http"});
}

TEST_CASE("runtime/termination_hooks: a hook that throws is logged, and the others run") {
  Lines log;
  bool has_run = false;
  casty::testkit::test_system system(1, logging_to(log));
  const auto other = system.before_termination("other", [&] { has_run = true; });
  const auto failing = system.before_termination(
      "failing", [](const termination_hold& /*hold*/) { throw std::runtime_error("no"); });
  const auto nested = system.before_termination("nested", [&] { system.terminate(); });

  CHECK(system.terminate());

  CHECK(has_run);
  CHECK(log ==
        Lines{"a termination hook has thrown: nested", "a termination hook has thrown: failing"});
}

TEST_CASE("runtime/termination_hooks: the destructor waits for a hold that a worker releases") {
  Lines steps;
  casty::termination_hook hook;
  {
    casty::actor_system system({.workers = 1, .drain_timeout = duration::max()});
    hook = system.before_termination("server",
                                     [actor = system.spawn(server(steps))](termination_hold hold) {
                                       actor.tell(Drain{std::move(hold)});
                                     });
  }

  CHECK(steps == Lines{"drained"});
}

}  // namespace termination_hooks_test
