// Local workers in a test system.
#include "casty/runtime/local_worker.hpp"

#include <chrono>
#include <memory>

#include <doctest/doctest.h>

#include "casty/testkit/probe.hpp"
#include "support/local_views.hpp"
#include "support/seeds.hpp"

namespace {
namespace local_seeds {

using namespace std::chrono_literals;
using namespace support::local_views;

struct Tick {};

TEST_CASE("runtime/local_worker: a test system runs the worker, in virtual time") {
  support::under_seeds<int>([](casty::testkit::test_system& system, int& count) {
    casty::local_worker gui(system, {.wake = [] { FAIL("a test system needs no wake"); }});
    casty::testkit::probe<Tick> probe(system);
    const auto actor = system.spawn(view(), "view", {.on = &gui});

    actor.tell(counting(count));
    actor.tell(Call{[&](Context& ctx) { ctx.schedule("tick", probe.ref(), Tick{}, 1h); }});
    CHECK_FALSE(gui.run_for(1ms));

    CHECK(count == 1);
    probe.expect_none(59min);
    (void)probe.expect<Tick>(2min);
    CHECK(system.living_actors().size() == 1);
    CHECK(system.terminate());
    CHECK(gui.has_stopped());
  });
}

TEST_CASE("runtime/local_worker: a game loop on a test system sees timers and other workers") {
  support::under_seeds<int>([](casty::testkit::test_system& system, int& count) {
    casty::local_worker game(system);
    const auto actor = system.spawn(view(), "view", {.on = &game});
    system.spawn(view()).tell(
        Call{[&](Context& ctx) { ctx.schedule("tick", actor, counting(count), 19ms); }});

    int frames = 0;
    for (; count == 0 && frames < 100; ++frames) {
      game.run_for(2ms);
    }

    CHECK(count == 1);
    CHECK(frames >= 10);
  });
}

TEST_CASE("runtime/local_worker: its end stops the descendants, and notifies a watcher") {
  const auto test = [](casty::testkit::test_system& system, int& count) {
    auto gui = std::make_unique<casty::local_worker>(system);
    const auto parent = system.spawn(view());
    const auto child = system.ask<Spawn>(parent, casty::spawn_options{.on = gui.get()}).get();
    (void)system.ask<Spawn>(child, casty::spawn_options{.dispatcher = casty::dispatcher::shared})
        .get();
    parent.tell(Call{[&](Context& ctx) { ctx.watch_with(child, counting(count)); }});

    if (system.seed() % 2 == 0) {
      gui.reset();
    } else {
      child.tell(Call{[&](Context&) { gui.reset(); }});
    }

    CHECK(system.drain());
    CHECK(count == 1);
    CHECK(system.living_actors().size() == 1);
  };
  support::under_seeds<int>(test, 3);
}

TEST_CASE("runtime/local_worker: an actor with a child there refuses a stop when idle") {
  int refusals = 0;
  casty::testkit::test_system system;
  const casty::local_worker gui(system);
  const auto parent = system.spawn(view());
  (void)system.ask<Spawn>(parent, casty::spawn_options{.on = &gui}).get();
  using access = casty::detail::ref_access;
  const casty::detail::actor_handle calls = access::get(casty::actor_ref<Call>(parent));

  casty::detail::stop_when_idle(calls, access::seal(calls, counting(refusals)),
                                access::seal(calls, Call{}));
  system.run();

  CHECK(refusals == 1);
}

}  // namespace local_seeds
}  // namespace
