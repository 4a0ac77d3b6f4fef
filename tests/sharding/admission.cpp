// The decision about an ask, the estimates that it uses, and floods of a simulated cluster.
#include "sharding/admission.hpp"

#include <chrono>
#include <memory>

#include <doctest/doctest.h>

#include "runtime/messaging/ask_queue.hpp"
#include "support/admission_scenarios.hpp"

namespace admission_test {
namespace {

using namespace std::chrono_literals;
using casty::duration;
using casty::detail::overload_cause;
using casty::detail::worker_backlog;
using casty::sharding::refusal_at_owner;
namespace backlogs = support::backlogs;

struct timed_queue {
  duration now;
  casty::detail::ask_queue asks{2s, now, std::make_shared<worker_backlog>(2s)};

  void add(int count) {
    for (; count > 0; --count) {
      asks.add(now);
    }
  }
  /// Lets `count` asks leave after each of the steps, and returns the expected wait.
  duration drain(int steps, duration step, int count = 1) {
    for (; steps > 0; --steps) {
      now = now + step;
      for (int each = 0; each < count; ++each) {
        asks.note_left();
      }
      (void)asks.expected_wait(now);
    }
    return asks.expected_wait(now);
  }
};

TEST_CASE("sharding/admission: a refusal names the queue that exceeds wait_max") {
  CHECK(refusal_at_owner({.block = 3s, .mailbox = 3s}, 2s) == overload_cause::blocked_worker);
  CHECK(refusal_at_owner({.mailbox = 3s}, 2s) == overload_cause::entity);
  CHECK(refusal_at_owner({.other_work = 1100ms}, 2s) == overload_cause::worker);
  CHECK(refusal_at_owner({.place = 3s, .needs_start = true}, 2s) == overload_cause::start);
}

TEST_CASE("sharding/admission: an ask passes delays that are short, or not on its path") {
  CHECK(!refusal_at_owner({.block = 2s, .mailbox = 2s, .other_work = 1s}, 2s));
  CHECK(!refusal_at_owner({.place = 9s}, 2s));
  CHECK(!refusal_at_owner({.block = 9s, .mailbox = 9s}, 0s));
  CHECK(!refusal_at_owner({.block = 9s, .other_work = 9s}, duration::max()));
}

TEST_CASE("sharding/admission: slow handlers give a long wait before any ask is old") {
  timed_queue queue;
  queue.add(104);

  CHECK(queue.drain(4, 100ms) == 10s);
}

TEST_CASE("sharding/admission: a cold start and one stall do not count as the cost of an ask") {
  timed_queue queue;
  queue.add(10'000);

  CHECK(queue.drain(3, 100ms, 0) == 300ms);
  CHECK(queue.drain(1, 900ms) == 1200ms);
  CHECK(queue.drain(30, 10ms, 64) < 1500ms);
}

TEST_CASE("sharding/admission: a burst is not judged by the slow asks of an earlier backlog") {
  timed_queue queue;
  queue.add(10);
  queue.drain(10, 100ms);
  queue.add(10'000);

  CHECK(queue.drain(10, 10ms, 64) == 100ms);
}

TEST_CASE("sharding/admission: the cost of an overload outlives its queue, but not for long") {
  timed_queue queue;
  queue.add(40);

  CHECK(queue.drain(35, 100ms) == 500ms);
  queue.drain(1, 1ms, 5);
  queue.add(30);
  const duration kept = queue.drain(0, 0s);  // the five quick asks have lowered the mean
  CHECK((kept > 2s && kept < 3s));
  queue.drain(1, 3s, 30);
  queue.add(30);
  CHECK(queue.drain(0, 0s) == 0s);
}

TEST_CASE("sharding/admission: cheap asks that end a backlog correct its cost") {
  timed_queue queue;
  queue.add(100);
  REQUIRE(queue.drain(3, 500ms) > 2s);

  queue.drain(1, 10ms, 97);
  queue.add(100);

  CHECK(queue.drain(0, 0s) < 1s);
}

TEST_CASE("sharding/admission: cheap and slow commands give their mean cost") {
  timed_queue queue;
  queue.add(400);
  duration wait;
  for (int round = 0; round < 10; ++round) {
    queue.drain(9, 1ms);
    wait = queue.drain(1, 91ms);
  }

  CHECK((wait > 2500ms && wait <= 3s));
}

TEST_CASE("sharding/admission: waiting entities count only while a worker is behind") {
  worker_backlog workers(2s);
  duration now;
  const auto take_five = [&](duration lap) {
    for (int each = 0; each < 5; ++each) {
      now = now + 100ms;
      workers.note_taken(now, lap);
    }
    return workers.work_before(0, now);
  };
  for (int each = 0; each < 50; ++each) {
    workers.note_mailbox(0, 1);
  }

  CHECK(take_five(0s) == 0s);
  CHECK(take_five(300ms) == 5s);
  workers.note_mailbox(1, 1001);  // one hot entity
  CHECK(workers.work_before(0, now) == 5s);
  CHECK(workers.work_before(3, now) == 20s);
  CHECK(workers.work_before(1001, now) == 4900ms);
  CHECK(workers.work_before(0, now + 3s) == 0s);
}

TEST_CASE("sharding/admission: a hot entity serves callers that give up after 5 s") {
  (void)backlogs::run_hot_entity(1, 2);
  (void)backlogs::run_hot_entity(2, 10);
}

TEST_CASE("sharding/admission: many entities keep the goodput of their workers") {
  (void)backlogs::run_busy_workers(1);
}

TEST_CASE("sharding/admission: replies are timely, however a flood is spread over new entities") {
  for (const std::uint64_t entities : {30U, 90U, 5000U}) {
    CAPTURE(entities);
    (void)backlogs::run_spread_flood(1, entities);
  }
}

TEST_CASE("sharding/admission: a batch of slow commands ends after a time") {
  (void)backlogs::run_slow_batch(1);
}

TEST_CASE("sharding/admission: a slow peer affects only the asks to that peer") {
  (void)backlogs::run_slow_peer(1);
}

TEST_CASE("sharding/admission: running_max refuses new starts, but not those that have waited") {
  (void)backlogs::run_waiting_start(1);
}

}  // namespace
}  // namespace admission_test
