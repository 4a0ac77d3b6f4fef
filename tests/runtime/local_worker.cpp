// Local workers on real threads: runs, wake-ups and the placement of actors.
#include "casty/runtime/local_worker.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>

#include <doctest/doctest.h>

#include "casty/runtime/metrics.hpp"
#include "casty/runtime/routers.hpp"
#include "support/local_views.hpp"

namespace {
namespace local_runs {

using namespace std::chrono_literals;
using namespace support::local_views;
using casty::errc;
namespace behaviors = casty::behaviors;

struct Gui {
  event_loop loop;
  int count = 0;
  casty::actor_system system{quiet()};
  casty::local_worker gui{system, loop.options()};
  casty::actor_ref<View> actor = system.spawn(view(), {}, {.on = &gui});
};

void flood(Context& ctx) { ctx.self().tell(Call{&flood}); }

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: many messages cause one wake") {
  for (int each = 0; each < 1000; ++each) {
    actor.tell(counting(count));
  }
  (void)loop.take();

  CHECK(count == 0);
  CHECK_FALSE(gui.run_for(casty::duration::max()));
  CHECK(count == 1000);
  CHECK(loop.posts() == 1);
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: wake follows a run that has left work") {
  actor.tell(counting(count));
  actor.tell(counting(count));
  (void)loop.take();

  CHECK(gui.run_for(0s));
  CHECK(count == 1);
  loop.run_until([&] { return count == 2; });
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: wake follows a timer that precedes an older one") {
  actor.tell(Call{[&](Context& ctx) { ctx.timers().once("late", counting(count), 1h); }});
  system.drain();

  actor.tell(Call{[&](Context& ctx) { ctx.timers().every("soon", counting(count), 2ms); }});

  loop.run_until([&] { return count >= 3; });
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: wake resumes a sleep and an ask that times out") {
  const casty::local_worker unused(system);
  const auto silent = system.spawn(view(), {}, {.on = &unused});
  errc failure = {};
  const auto asks = [&](casty::actor_context<Call>& ctx,
                        const Call&) -> casty::task<casty::behavior<Call>> {
    co_await ctx.sleep(2ms);
    const auto reply = co_await ctx.ask<GetThread>(silent).within(2ms).outcome();
    failure = reply.error();
    co_return behaviors::stopped;
  };

  system.spawn(behaviors::receive<Call>(asks), {}, {.on = &gui}).tell(Call{});
  loop.run_until([&] { return failure != errc{}; });

  CHECK(failure == errc::timeout);
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: a restart with backoff stays on the thread") {
  const auto starts = behaviors::setup<View>([&, own = std::this_thread::get_id()](Context&) {
    CHECK(std::this_thread::get_id() == own);
    ++count;
    return view();
  });
  const auto failing = system.spawn(
      behaviors::supervise(starts, casty::one_for_one_strategy{.backoff = {.min = 2ms}}), {},
      {.on = &gui});

  failing.tell(Call{[](Context&) { throw std::runtime_error("failed"); }});

  loop.run_until([&] { return count == 2; });
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: no wake is lost while another thread asks") {
  std::thread sender([&] {
    for (int each = 0; each < 1000; ++each) {
      actor.tell(Call{[this, each](Context&) { count += count == each ? 1 : 0; }});
      CHECK_FALSE(runs_on_caller(system, actor));
    }
    gui.stop();
  });

  loop.run_until([&] { return gui.has_stopped(); });
  sender.join();

  CHECK(count == 1000);
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: a flood starves neither the loop nor other actors") {
  actor.tell(Call{&flood});

  CHECK(gui.run_for(1ms));
  CHECK(runs_on_caller(system, system.spawn(view(), {}, {.on = &gui})));
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: a wake that runs inline fails, and is repeated") {
  std::atomic<int> calls = 0;
  const casty::local_worker other(
      system, {.wake = [&](const auto& run) { ++calls == 1 ? run() : loop.post(run); }});
  system.drain();
  CHECK(calls == 0);

  system.spawn(view(), {}, {.on = &other}).tell(counting(count));
  loop.run_until([&] { return count == 1; });

  CHECK(calls >= 2);
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: a nested loop runs only other workers") {
  casty::local_worker dialog(system);
  const auto other = system.spawn(view(), {}, {.on = &dialog});
  actor.tell(Call{[&](Context& ctx) {
    ctx.self().tell(counting(count));
    other.tell(counting(count));
    CHECK_FALSE(gui.run_for(1h));
    CHECK(count == 0);
    dialog.run_for(1h);
    CHECK(count == 1);
    CHECK(error_of([&] { gui.run(); }) == errc::would_block);
    CHECK(error_of([&] { runs_on_caller(system, other); }) == errc::would_block);
  }});

  loop.run_until([&] { return count == 2; });
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: another thread cannot run the worker") {
  std::thread([&] { CHECK(error_of([&] { gui.run_for(1ms); }) == errc::bad_argument); }).join();
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: children stay, unless they request another thread") {
  const auto child_of = [&](const auto& parent, const casty::spawn_options& options) {
    return system.ask<Spawn>(parent, options).get();
  };

  const auto shared = child_of(actor, {.dispatcher = casty::dispatcher::shared});

  CHECK(runs_on_caller(system, child_of(actor, {})));
  CHECK(runs_on_caller(system, child_of(actor, {.on = &gui})));
  CHECK_FALSE(runs_on_caller(system, shared));
  CHECK(runs_on_caller(system, child_of(shared, {.on = &gui})));
  CHECK_FALSE(runs_on_caller(system, child_of(actor, {.dispatcher = casty::dispatcher::blocking})));
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: routees follow their pool or their options") {
  const auto whole = system.spawn(behaviors::pool(3, view()), {}, {.on = &gui});
  const auto split = system.spawn(behaviors::pool(3, view(), {.routees = {.on = &gui}}));

  for (int each = 0; each < 3; ++each) {
    CHECK(runs_on_caller(system, whole));
    CHECK(runs_on_caller(system, split));
  }
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: a send from its thread waits for capacity") {
  const auto bounded = system.spawn(
      view(), {},
      {.mailbox = {.capacity = 1, .overflow = casty::overflow::backpressure}, .on = &gui});

  for (int each = 0; each < 5; ++each) {
    bounded.send<Call>(counting(count).function).then([](errc failure) {
      CHECK(failure == errc{});
    });
  }

  loop.run_until([&] { return count == 5; });
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: a drain needs no run of an idle worker") {
  actor.tell(counting(count));
  CHECK(system.drain());
  CHECK(count == 1);

  std::thread([&] {
    CHECK(system.drain());
    actor.tell(counting(count));
    CHECK_FALSE(system.drain(1ms));
    CHECK(casty::to_prometheus(casty::metrics_of(system)).find("\"local\"") != std::string::npos);
  }).join();
}

TEST_CASE_FIXTURE(Gui, "runtime/local_worker: a spawn refuses a worker that it cannot use") {
  casty::actor_system other(quiet());
  std::optional<casty::local_worker> ended(std::in_place, system);
  const casty::spawn_options stale{.on = &*ended};
  ended.emplace(system);
  const casty::spawn_options both{.dispatcher = casty::dispatcher::blocking, .on = &gui};

  CHECK(error_of([&] { system.spawn(view(), {}, stale); }) == errc::bad_argument);
  CHECK(error_of([&] { system.spawn(view(), {}, both); }) == errc::bad_argument);
  CHECK(error_of([&] { other.spawn(view(), {}, {.on = &gui}); }) == errc::bad_argument);
}

TEST_CASE("runtime/local_worker: the option budget limits each posted run") {
  event_loop loop;
  int count = 0;
  casty::actor_system system(quiet());
  const casty::local_worker gui(system, {.wake = loop.options().wake, .budget = 0ms});
  const auto actor = system.spawn(view(), "view", {.on = &gui});
  for (int sent = 0; sent < 20; ++sent) {
    actor.tell(counting(count));
  }

  int before = 0;
  loop.run_until([&] {
    CHECK(count - before <= 1);
    before = count;
    return count == 20;
  });
}

TEST_CASE("runtime/local_worker: the log reports a worker that no loop runs") {
  std::promise<std::string> warning;
  const auto keep = [&warning](const casty::log_line& entry) {
    warning.set_value(std::string(entry.text));
  };
  casty::actor_system system({.workers = 1, .log = casty::log_level::warning, .log_to = keep});
  const casty::local_worker gui(system);

  const auto actor = system.spawn(view(), "view", {.on = &gui});

  CHECK(warning.get_future().get().starts_with("a local_worker has work, but no loop has run it"));
  CHECK(runs_on_caller(system, actor));
}

}  // namespace local_runs
}  // namespace
