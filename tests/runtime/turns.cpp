// Turns that end in time: an actor with a long queue does not keep others waiting.
#include <atomic>
#include <chrono>
#include <semaphore>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/metrics.hpp"
#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routers.hpp"
#include "runtime/services/default_platform.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using namespace std::chrono_literals;

// Ignores the platform's interruptions, which depend on the load of the machine.
struct uninterrupted_loop final : casty::worker_loop {
  void run(unsigned worker) noexcept override { loops->run(worker); }
  bool step(unsigned worker) noexcept override { return loops->step(worker); }
  [[nodiscard]] bool has_ended(unsigned worker) const noexcept override {
    return loops->has_ended(worker);
  }
  [[nodiscard]] casty::duration next_due(unsigned worker) const noexcept override {
    return loops->next_due(worker);
  }

  casty::worker_loop* loops = nullptr;
};

// Worker threads whose turns only the test interrupts.
struct interrupted_threads final : casty::scheduler {
  explicit interrupted_threads(unsigned count) : threads(count) {}

  [[nodiscard]] casty::platform as_platform() noexcept { return {&threads, this, &threads}; }
  [[nodiscard]] unsigned workers() const noexcept override { return threads.workers(); }
  void start(casty::worker_loop& started) override {
    loops = &started;
    uninterrupted.loops = &started;
    threads.start(uninterrupted);
  }
  bool stop(casty::duration until) noexcept override { return threads.stop(until); }
  void wake(unsigned worker) noexcept override { threads.wake(worker); }
  void park(unsigned worker, casty::duration until) noexcept override {
    ++parked;
    parked.notify_all();
    threads.park(worker, until);
    --parked;
  }
  bool wait(const std::uint32_t& word, std::uint32_t value,
            casty::duration until) noexcept override {
    return threads.wait(word, value, until);
  }
  void notify(const std::uint32_t& word) noexcept override { threads.notify(word); }

  uninterrupted_loop uninterrupted;
  casty::detail::default_platform threads;
  casty::worker_loop* loops = nullptr;
  std::atomic<int> parked{0};
};

struct Work {};
struct Ping {
  casty::reply_to<int> reply_to;
};

// Each message waits for a permit, and then takes longer than a turn may.
struct slow_work {
  std::atomic<int> begun{0};
  std::counting_semaphore<> permits{0};
};

behavior<Work> slow(slow_work& work, interrupted_threads& threads) {
  return behaviors::receive<Work>([&](Work) {
    ++work.begun;
    work.begun.notify_all();
    work.permits.acquire();
    threads.loops->interrupt_turns();
    return behaviors::same;
  });
}

void wait_for_begun(const slow_work& work, int number) {
  for (int seen = work.begun; seen < number; seen = work.begun) {
    work.begun.wait(seen);
  }
}

// Replies with the number of slow messages that have begun.
behavior<Ping> quick(const slow_work& work) {
  return behaviors::receive<Ping>([&work](const Ping& ping) {
    ping.reply_to.tell(work.begun);
    return behaviors::same;
  });
}

constexpr int queued = 60;

TEST_CASE("runtime/turns: a long queue delays another actor by one message") {
  slow_work work;
  interrupted_threads threads(1);
  casty::actor_system system({.name = "turns"}, threads.as_platform());
  const auto busy = system.spawn(slow(work, threads));
  const auto other = system.spawn(quick(work));
  for (int each = 0; each < queued; ++each) {
    busy.tell(Work{});
  }
  wait_for_begun(work, 1);

  auto first = system.ask<Ping>(other);
  work.permits.release();
  CHECK(first.get() == 1);
  wait_for_begun(work, 2);
  auto second = system.ask<Ping>(other);
  work.permits.release(queued);
  CHECK(second.get() == 2);
}

struct Idle {};
struct Late {};
struct Held {
  casty::reply_to<int> reply_to;
};
struct Service : casty::protocol<Ping, Late> {};

// Has all that once kept an actor on its worker: a child, a timer, and an open ask.
behavior<Service> service(const slow_work& work, const casty::actor_ref<Held>& silent) {
  return behaviors::setup<Service>([&work, silent](casty::actor_context<Service>& ctx) {
    (void)ctx.spawn(behaviors::receive<Idle>([](Idle) { return behaviors::same; }));
    ctx.timers().once("late", Late{}, 1h);
    ctx.pipe_to_self(ctx.ask<Held>(silent).within(1h), [](casty::result<int>) { return Late{}; });
    return behaviors::receive<Service>(
        [&work](const Ping& ping) {
          ping.reply_to.tell(work.begun);
          return behaviors::same;
        },
        [](Late) { return behaviors::same; });
  });
}

TEST_CASE("runtime/turns: actors behind a long turn migrate to an idle worker") {
  slow_work work;
  std::vector<casty::reply_to<int>> unanswered;
  interrupted_threads threads(2);
  casty::actor_system system({.name = "turns"}, threads.as_platform());
  const auto busy = system.spawn(slow(work, threads));
  const auto silent = system.spawn(behaviors::receive<Held>([&unanswered](const Held& held) {
    unanswered.push_back(held.reply_to);
    return behaviors::same;
  }));
  const auto other = system.spawn(service(work, silent));  // on the first worker, as `busy`
  CHECK(system.ask<Ping>(other).get() == 0);
  for (int each = 0; each < queued; ++each) {
    busy.tell(Work{});
  }
  wait_for_begun(work, 1);

  auto first = system.ask<Ping>(other);
  CHECK_FALSE(first.is_ready_within(20ms));
  work.permits.release();
  CHECK(first.get() <= 2);
  wait_for_begun(work, 2);
  for (int each = 0; each < 10; ++each) {
    CHECK(system.ask<Ping>(other).get() == 2);  // while the second message takes its time
  }

  system.stop(busy);
  work.permits.release();
  system.drain();
  // One worker has counted the arrival of the first `Ping`, and the other one its end.
  CHECK(casty::metrics_of(system).value_of("casty_messages_waiting") == 0);
}

TEST_CASE("runtime/turns: a long turn delays other actors once, also those without a message") {
  slow_work work;
  interrupted_threads threads(2);
  casty::actor_system system({.name = "turns"}, threads.as_platform());
  const auto busy = system.spawn(slow(work, threads));
  std::vector<casty::actor_ref<Ping>> others;
  for (int each = 0; each < 20; ++each) {
    others.push_back(system.spawn(quick(work)));
  }
  for (int each = 0; each < queued; ++each) {
    busy.tell(Work{});
  }
  wait_for_begun(work, 1);
  auto first = system.ask<Ping>(others[1]);  // on the worker of `busy`
  CHECK_FALSE(first.is_ready_within(20ms));
  work.permits.release();
  CHECK(first.get() <= 2);
  wait_for_begun(work, 2);

  for (const auto& each : others) {
    CHECK(system.ask<Ping>(each).get() == 2);  // while the second message takes its time
  }

  system.stop(busy);
  work.permits.release();
}

// Time passes only when a handler adds to it.
struct handler_clock final : casty::clock {
  [[nodiscard]] casty::duration now() const noexcept override {
    return began + casty::duration::milliseconds(passed_ms);
  }

  // Ahead of the threads' clock, so that their waits do not end.
  casty::duration began = std::chrono::steady_clock::now().time_since_epoch() + 1h;
  std::atomic<int> passed_ms{0};
};

// A child whose next message had the type of the long one would count as a job, and leave at once.
struct Note {};

// Sends 12 messages of this length to a parent, one at a time. Returns after how many of them its
// child has run on the same thread.
int messages_beside_child(int length_ms) {
  handler_clock clock;
  std::atomic<std::thread::id> parent_thread;
  std::atomic<int> beside{0};
  interrupted_threads threads(2);
  casty::actor_system system({.name = "turns"}, {&clock, &threads, &threads.threads});
  const auto parent = system.spawn(behaviors::setup<Work>([&](casty::actor_context<Work>& ctx) {
    const auto child = ctx.spawn(behaviors::receive<Note>([&](Note) {
      beside += std::this_thread::get_id() == parent_thread.load() ? 1 : 0;
      return behaviors::same;
    }));
    return behaviors::receive<Work>([&, child](Work) {
      threads.parked.wait(0);  // the other worker has requested work
      parent_thread = std::this_thread::get_id();
      child.tell(Note{});
      clock.passed_ms += length_ms;
      threads.loops->interrupt_turns();
      return behaviors::same;
    });
  }));
  for (int each = 0; each < 12; ++each) {
    parent.tell(Work{});
    REQUIRE(system.drain());
  }
  return beside;
}

TEST_CASE("runtime/turns: actors leave a worker with a periodic long message") {
  CHECK(messages_beside_child(300) == 1);
  CHECK(messages_beside_child(10) == 4);
  CHECK(messages_beside_child(5) == 12);
}

TEST_CASE("runtime/turns: actors do not start behind a long message") {
  slow_work work;
  interrupted_threads threads(2);
  casty::actor_system system({.name = "turns"}, threads.as_platform());
  const auto busy = system.spawn(slow(work, threads));
  busy.tell(Work{});
  wait_for_begun(work, 1);
  threads.parked.wait(0);  // an idle worker that is still awake would count as busy, too
  threads.loops->interrupt_turns();
  threads.loops->interrupt_turns();

  for (int each = 0; each < 4; ++each) {
    CHECK(system.ask<Ping>(system.spawn(quick(work))).get() ==
          1);  // while the message takes its time
  }
  work.permits.release();
}

TEST_CASE("runtime/turns: if all workers are busy, actors start behind the youngest message") {
  slow_work blocking;
  slow_work brief;
  interrupted_threads threads(2);
  casty::actor_system system({.name = "turns"}, threads.as_platform());
  const auto blocked = system.spawn(slow(blocking, threads));
  const auto delayed = system.spawn(slow(brief, threads));
  blocked.tell(Work{});
  wait_for_begun(blocking, 1);
  delayed.tell(Work{});
  delayed.tell(Work{});
  brief.permits.release();
  wait_for_begun(brief, 2);  // in a later round than the first message
  threads.loops->interrupt_turns();
  threads.loops->interrupt_turns();

  const auto first = system.spawn(quick(blocking));
  const auto second = system.spawn(quick(blocking));
  brief.permits.release();

  CHECK(system.ask<Ping>(first).get() == 1);
  CHECK(system.ask<Ping>(second).get() == 1);
  blocking.permits.release();
}

struct Count {
  int left;
};

TEST_CASE("runtime/turns: an actor whose turns are always interrupted makes progress") {
  interrupted_threads threads(1);
  casty::actor_system system({.name = "turns"}, threads.as_platform());
  std::atomic<int> last{-1};
  const auto counter = system.spawn(
      behaviors::receive<Count>([&last](casty::actor_context<Count>& ctx, const Count& count) {
        if (count.left > 0) {
          ctx.self().tell(Count{count.left - 1});
        }
        last = count.left;
        return behaviors::same;
      }));
  counter.tell(Count{100'000});

  while (last != 0) {
    threads.loops->interrupt_turns();
  }

  CHECK(system.drain());
}

struct Number {
  int value;
};

// The first messages wait in the router until it knows its routees.
TEST_CASE("runtime/turns: messages keep their order while turns are interrupted") {
  constexpr int numbers = 100'000;
  std::atomic<int> in_order{0};
  interrupted_threads threads(1);
  casty::actor_system system({.name = "turns"}, threads.as_platform());
  const casty::service_key<Number> key("numbers");
  casty::receptionist(system).register_service(
      key, system.spawn(behaviors::receive<Number>([&in_order](Number number) {
        in_order += number.value == in_order ? 1 : 0;
        return behaviors::same;
      })));

  const auto group = system.spawn(behaviors::group(key));
  for (int number = 0; number < numbers; ++number) {
    group.tell(Number{number});
    threads.loops->interrupt_turns();
  }

  REQUIRE(system.drain(casty::duration::seconds(60)));
  CHECK(in_order == numbers);
}

}  // namespace
