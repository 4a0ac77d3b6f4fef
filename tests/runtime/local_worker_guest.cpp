// casty on the threads of the program, and with the coroutines of other libraries.
#include "casty/runtime/local_worker.hpp"

#include <sched.h>

#include <atomic>
#include <chrono>
#include <coroutine>
#include <future>
#include <memory>
#include <stdexcept>
#include <thread>
#include <utility>

#include <doctest/doctest.h>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/io_context.hpp>

#include "casty/asio.hpp"
#include "os/forms.hpp"
#include "support/other_library.hpp"

namespace guest_test {

using namespace std::chrono_literals;
using other_library::Context;
using other_library::Run;
using other_library::Stage;
namespace behaviors = casty::behaviors;

// Like a mutex, it hands something over when it resumes the handle.
struct Handover {
  std::coroutine_handle<> waiter;
  int taken = 0;
  int released = 0;
  bool throws = false;
};
struct Acquire : std::suspend_always {
  explicit Acquire(Handover& from) : source(&from) {}
  void await_suspend(std::coroutine_handle<> waiting) const { source->waiter = waiting; }
  [[nodiscard]] std::shared_ptr<Handover> await_resume() const {
    ++source->taken;
    if (source->throws) {
      throw std::runtime_error("closed");
    }
    return {source, [](Handover* held) { ++held->released; }};
  }

  Handover* source;
};

namespace {

casty::task<int> acquire(Handover* lock) {
  const std::shared_ptr<Handover> guard = co_await Acquire(*lock);
  co_return 1;
}

casty::behavior<other_library::Runner> acquiring(Handover& lock) {
  return other_library::runner([&lock](Context& /*ctx*/) { return acquire(&lock); });
}

[[maybe_unused]] int allowed_cores() {
  cpu_set_t cores = {};
  REQUIRE(::sched_getaffinity(0, sizeof(cores), &cores) == 0);
  return CPU_COUNT(&cores);
}

TEST_CASE_FIXTURE(Stage,
                  "core/foreign_awaitable: a running actor takes the result of an awaiter once") {
  Handover lock;
  const auto actor = start(acquiring(lock));

  lock.waiter.resume();

  CHECK(sum_of(actor) == 1);
  CHECK(lock.taken == 1);
  CHECK(lock.released == 1);
}

TEST_CASE_FIXTURE(Stage,
                  "core/foreign_awaitable: a stopped actor releases what a resumption hands over") {
  for (const casty::duration delay : {casty::duration(1s), casty::duration(1h)}) {
    for (const bool throws : {false, true}) {
      Handover lock{.waiter = {}, .throws = throws};
      stop(start(acquiring(lock)));
      system.advance(delay);  // after 30 s, the actor leaks its handler

      lock.waiter.resume();
      system.advance(1s);

      CHECK(lock.taken == 1);
      CHECK(lock.released == (throws ? 0 : 1));
    }
  }
}

TEST_CASE_FIXTURE(Stage, "core/foreign_awaitable: a destroyed handle has no result") {
  Handover lock;
  stop(start(acquiring(lock)));

  lock.waiter.destroy();
  system.advance(1s);

  CHECK(lock.taken == 0);
}

TEST_CASE("runtime/local_worker: a run on a wrong thread is logged once, and is requested again") {
  std::atomic<int> lines = 0;
  std::atomic<int> wakes = 0;
  std::promise<casty::local_run> posted;
  casty::actor_system system({.workers = 1, .log_to = [&](const casty::log_line& line) {
                                lines += line.text.starts_with("a local_run was refused") ? 1 : 0;
                              }});
  const auto wake = [&](const casty::local_run& run) {
    if (const int count = ++wakes; count < 3) {
      CHECK_NOTHROW(run());  // like GLib before its loop runs
    } else if (count == 3) {
      posted.set_value(run);
    }
  };
  // NOLINTNEXTLINE(misc-const-correctness): the posted function runs it
  casty::local_worker window(system, {.wake = wake, .budget = 10s});
  bool has_run = false;

  system.spawn(behaviors::receive<Run>([&](Run /*m*/) { has_run = true; }), {.on = &window})
      .tell(Run{});
  posted.get_future().get()();

  CHECK(has_run);
  CHECK(lines == 1);
}

#if CASTY_OS_LINUX  // POSIX has no affinity
TEST_CASE("runtime/threads: a dedicated thread does not inherit the core of a pinned thread") {
  const int all = allowed_cores();
  casty::actor_system system({.workers = 1});
  std::promise<int> found;

  std::thread([&] {
    cpu_set_t core = {};
    CPU_SET(static_cast<unsigned>(::sched_getcpu()), &core);
    CHECK(::sched_setaffinity(0, sizeof(core), &core) == 0);
    system
        .spawn(behaviors::receive<Run>([&found](Run /*m*/) { found.set_value(allowed_cores()); }),
               {.dispatcher = casty::dispatcher::blocking})
        .tell(Run{});
  }).join();

  CHECK(found.get_future().get() == all);
}
#endif

TEST_CASE("runtime/asio: Asio can cancel a send that waits") {
  boost::asio::io_context io;
  casty::actor_system system({.workers = 1});
  casty::local_worker paused(system);
  int handled = 0;
  const auto stuck = system.spawn(
      behaviors::receive<Run>([&handled](Run /*m*/) { ++handled; }),
      {.mailbox = {.capacity = 1, .overflow = casty::overflow::backpressure}, .on = &paused});
  stuck.tell(Run{});
  boost::asio::cancellation_signal signal;
  casty::errc end = {};
  const auto note = boost::asio::bind_executor(io, [&end](casty::errc failure) { end = failure; });

  casty::async_wait(stuck.send<Run>(), boost::asio::bind_cancellation_slot(signal.slot(), note));
  signal.emit(boost::asio::cancellation_type::terminal);
  io.run();
  while (paused.run_for(1s)) {
  }

  CHECK(end == casty::errc::mailbox_full);
  CHECK(handled == 1);
}

}  // namespace

}  // namespace guest_test
