// The end of local workers and of their systems, in each order and from each thread.
#include "casty/runtime/local_worker.hpp"

#include <chrono>
#include <csignal>
#include <functional>
#include <latch>
#include <memory>
#include <thread>

#include <doctest/doctest.h>

#include "runtime/scheduler/worker_pool.hpp"
#include "support/local_views.hpp"

namespace {
namespace local_endings {

using namespace std::chrono_literals;
using namespace support::local_views;
using casty::errc;

// With a deadline of an hour, a test hangs if an ending waits for it.
struct Ending {
  event_loop loop;
  int count = 0;
  std::thread::id own = std::this_thread::get_id();
  std::thread::id ended;
  std::unique_ptr<casty::actor_system> system = std::make_unique<casty::actor_system>(
      casty::system_options{.workers = 2, .log = casty::log_level::off, .shutdown_deadline = 1h});
  std::unique_ptr<casty::local_worker> gui;

  casty::actor_ref<View> start(const casty::local_worker_options& options) {
    gui = std::make_unique<casty::local_worker>(*system, options);
    return system->spawn(view_noting_end(ended), {}, {.on = gui.get()});
  }
  void use_one_worker(casty::duration deadline) {
    system = std::make_unique<casty::actor_system>(casty::system_options{
        .workers = 1, .log = casty::log_level::off, .shutdown_deadline = deadline});
  }
  // As if the loop had left its work undone since the machine has started.
  void backdate_work() const {
    pool_of(*casty::detail::services_of(*system)).locals->workers().at(0)->inbox->due_at = 0;
  }
  // With a child on a shared worker, whose child is on the local worker again.
  casty::actor_ref<View> start_family() {
    const auto actor = start(loop.options());
    const casty::spawn_options shared{.dispatcher = casty::dispatcher::shared};
    const auto child = system->ask<Spawn>(actor, shared).get();
    (void)system->ask<Spawn>(child, casty::spawn_options{.on = gui.get()}).get();
    return actor;
  }
};

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: the destructor stops the actors") {
  const auto actor = start_family();
  actor.tell(counting(count));
  const std::function<void()> posted = loop.take();

  gui.reset();
  const int posts = loop.posts();

  CHECK(ended == own);
  CHECK(system->ask<GetThread>(actor).wait().error() == errc::dead_target);
  posted();
  system.reset();
  posted();
  CHECK(count == 0);
  CHECK(loop.posts() == posts);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: the system may end first, on the same thread") {
  start_family().tell(counting(count));

  CHECK(system->terminate(1h));
  CHECK(error_of([&] { start({}); }) == errc::system_terminated);
  system.reset();

  CHECK(count == 1);
  CHECK(ended == own);
  CHECK(gui->has_stopped());
  CHECK_FALSE(gui->run_for(1h));
  gui->run();
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: another thread may end the system") {
  start_family().tell(counting(count));

  std::thread ending([&] { system.reset(); });
  loop.run_until([&] { return gui->has_stopped(); });
  ending.join();

  CHECK(count == 1);
  CHECK(ended == own);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: a second terminate runs the worker") {
  start_family();
  const auto hook = system->before_termination("quit", [&] { loop.post([&] { ++count; }); });

  std::thread ending([&] { CHECK(system->terminate(1h)); });
  loop.run_until([&] { return count == 1; });

  CHECK(system->terminate(1h));
  ending.join();
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: a termination leaves actors to a stalled loop") {
  start(loop.options()).tell(counting(count));

  std::thread([&] {
    CHECK_FALSE(system->terminate(10ms));
    system.reset();
  }).join();

  CHECK(ended == std::thread::id());
  gui.reset();
  CHECK(ended == own);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: a termination needs no loop without actors") {
  system->stop(start({}));
  system->drain();

  std::thread([&] { CHECK(system->terminate(1h)); }).join();
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: run returns when the actors have stopped") {
  const auto actor = start({.bind_on_first_run = true});
  std::thread pinned([worker = gui.get()] { worker->run(); });
  const std::thread::id thread = pinned.get_id();
  CHECK(system->ask<GetThread>(actor).get() == thread);

  SUBCASE("stop") { gui->stop(); }
  SUBCASE("destructor") { gui.reset(); }
  SUBCASE("termination") { system.reset(); }
  pinned.join();

  CHECK(ended == thread);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: the actors of an ended thread still stop") {
  const auto actor = start({.bind_on_first_run = true});
  std::thread([&] { gui->run_for(1h); }).join();
  actor.tell(counting(count));

  SUBCASE("destructor") { gui.reset(); }
  SUBCASE("termination") { CHECK(system->terminate(1h)); }

  CHECK(ended == own);
  CHECK(count == 0);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: the destructor takes over from a stalled loop") {
  use_one_worker(0s);
  start_family();

  std::thread([&] {
    gui.reset();
    CHECK(ended == std::this_thread::get_id());
  }).join();
  CHECK(system->terminate(1h));
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: an ending waits for a loop that is only busy") {
  start(loop.options()).tell(counting(count));
  const std::function<void()> posted = loop.take();
  backdate_work();
  bool terminates = false;
  SUBCASE("destructor") {}
  SUBCASE("termination") { terminates = true; }

  std::thread ending([&] { terminates ? (void)system->terminate(1h) : gui.reset(); });
  std::thread([&] { CHECK_FALSE(system->drain(20ms)); }).join();
  posted();
  loop.run_until([&] { return ended != std::thread::id(); });
  ending.join();

  CHECK(ended == own);
  CHECK((count == 1 || !terminates));
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: a handler beside its children may destroy it") {
  use_one_worker(1h);
  start_family();

  system->spawn(view()).tell(Call{[&](Context&) {
    gui.reset();
    loop.post([&] { ++count; });
  }});
  loop.run_until([&] { return count == 1; });

  CHECK(ended == own);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: a callback on the timer thread may destroy it") {
  start(loop.options());
  loop.take()();
  const auto destroy = [&] {
    gui.reset();
    loop.post([&] { ++count; });
  };
  const casty::local_worker other(*system, {.wake = destroy, .bind_on_first_run = true});

  system->spawn(view(), {}, {.on = &other});
  loop.run_until([&] { return count == 1; });

  CHECK(ended == own);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: a blocked child delays no wake, only the end") {
  use_one_worker(0s);
  std::latch has_begun(1);
  std::latch may_end(1);
  const auto actor = start(loop.options());
  const casty::spawn_options shared{.dispatcher = casty::dispatcher::shared};
  system->ask<Spawn>(actor, shared).get().tell(Call{[&](Context&) {
    has_begun.count_down();
    may_end.wait();
  }});
  has_begun.wait();
  actor.tell(Call{[&](Context& ctx) { ctx.timers().once("soon", counting(count), 1ms); }});
  loop.run_until([&] { return count == 1; });

  gui.reset();
  CHECK(ended == std::thread::id());
  may_end.count_down();

  CHECK(system->terminate(1h));
  CHECK(ended != std::thread::id());
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: no handler follows one that destroys the worker") {
  const auto actor = start_family();
  const auto child = system->ask<Spawn>(actor, casty::spawn_options{}).get();
  actor.tell(Call{[&](Context&) {
    child.tell(counting(count));
    gui.reset();
  }});
  actor.tell(counting(count));

  CHECK_FALSE(gui->run_for(1h));

  CHECK(ended == own);
  CHECK(count == 0);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: a handler may destroy the worker and the system") {
  start({}).tell(Call{[&](Context&) {
    gui.reset();
    system.reset();
  }});

  gui->run();

  CHECK(ended == own);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: workers in turn use one slot") {
  for (int each = 0; each < 1100; ++each) {
    const auto actor = start(loop.options());
    count += runs_on_caller(*system, actor) ? 1 : 0;
    gui.reset();
    actor.tell(counting(count));
  }

  CHECK(count == 1100);
  CHECK(pool_of(*casty::detail::services_of(*system)).locals->workers().size() == 1);
}

TEST_CASE_FIXTURE(Ending, "runtime/local_worker: run_until_signal runs the worker") {
  start({}).tell(Call{[](Context&) { (void)std::raise(SIGTERM); }});

  CHECK(system->run_until_signal());

  CHECK(ended == own);
}

}  // namespace local_endings
}  // namespace
