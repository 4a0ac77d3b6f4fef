// The options that make a job queue.
#include "casty/ddata/queue.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "support/data_cluster.hpp"
#include "support/data_versions.hpp"
#include "support/recorded_log.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

TEST_CASE("ddata/queue: capacity counts reserved and delayed elements, but no failed ones") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q", {.capacity = 3});
    CHECK(queue.enqueue(1).get() == 1);
    CHECK(queue.enqueue(2, {.delay = 1h}).get() == 1);
    CHECK(queue.enqueue(3).get() == 2);
    const auto job = reserved(queue.reserve());

    CHECK(has(failure_of(queue.enqueue(4)),
              "full: distributed data: enqueue of queue 'q': its capacity is 3"));
    CHECK(queue.enqueue(4, {.wait = 1s}).wait().error() == errc::full);
    CHECK(job.fail().get());

    CHECK(queue.enqueue(5).get() == 2);
    CHECK(queue.retry_failed().get() == 0);
    CHECK(queue.dequeue().get() == 3);
    CHECK(queue.retry_failed().get() == 1);
    CHECK(queue.dequeue().get() == 5);
    CHECK(queue.dequeue().get() == 1);
  });
}

TEST_CASE("ddata/queue: producers wait in order, also without their futures") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q", {.capacity = 1});
    for (int each = 0; each < 5; ++each) {
      (void)queue.enqueue(each, {.wait = 1min});
    }
    auto last = queue.enqueue(5, {.wait = 1min});

    CHECK_FALSE(last.is_ready_within(20s));
    for (int each = 0; each < 6; ++each) {
      CHECK(nodes[1].queue<int>("q").dequeue().get() == each);
    }
    CHECK(last.get() == 1);
  });
}

TEST_CASE("ddata/queue: a delay postpones an element, which then wakes a consumer") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q");
    const casty::duration start = nodes.c.now();
    (void)queue.enqueue(1, {.delay = 4s});
    (void)queue.enqueue(2);
    CHECK(reserved(queue.reserve()).nack(2s).get());

    for (const auto& [element, delay] : {std::pair(2, 2s), std::pair(1, 4s)}) {
      CHECK(queue.dequeue(1min).get() == element);
      CHECK(nodes.c.now() - start >= delay);
      CHECK(nodes.c.now() - start < delay + 300ms);
    }
    (void)queue.enqueue(3, {.delay = 1s});
    CHECK(queue.destroy().get());
    CHECK(queue.dequeue(2s).get() == std::nullopt);
  });
}

TEST_CASE("ddata/queue: a reservation ends after reserve_for, unless it is extended") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q", {.reserve_for = 2s});
    (void)queue.enqueue(1);
    const auto hung = reserved(queue.reserve());
    auto waiting = queue.reserve(1min);

    for (int round = 0; round < 3; ++round) {
      CHECK_FALSE(waiting.is_ready_within(1900ms));
      CHECK(hung.extend().get());
    }
    CHECK(waiting.is_ready_within(2200ms));

    const auto second = reserved(std::move(waiting));
    CHECK(hung.attempt() == 1);
    CHECK(second.attempt() == 2);
    CHECK_FALSE(hung.extend().get());
    CHECK_FALSE(hung.ack().get());
    CHECK(second.ack().get());
    CHECK(queue.dequeue(3s).get() == std::nullopt);
  });
}

TEST_CASE(
    "ddata/queue: each end of a reservation uses an attempt, and the last one fails the job") {
  with_data([](data_cluster& nodes) {
    const casty::structure_options options{.reserve_for = 30s, .attempts_max = 4};
    const auto queue = nodes[0].queue<int>("q", options);
    auto failed = queue.failed().reserve(1h);
    (void)queue.enqueue(7);

    CHECK(reserved(queue.reserve()).nack().get());
    CHECK(reserved(queue.reserve()).attempt() == 2);
    const auto hung = reserved(queue.reserve());
    const auto last = reserved(nodes[2].queue<int>("q", options).reserve(1min));
    CHECK(last.attempt() == 4);
    nodes.c[2].cut_power();

    CHECK(failed.is_ready_within(15s));
    CHECK(reserved(std::move(failed)).value() == 7);
    CHECK(queue.size().get() == 0);
    CHECK(queue.retry_failed(0).get() == 0);
    CHECK(queue.retry_failed(1).get() == 1);
    CHECK(reserved(queue.reserve()).attempt() == 1);
  });
}

TEST_CASE("ddata/queue: a reservation outlasts a pause of the majority, unlike a lock") {
  with_data([](data_cluster& nodes) {
    (void)nodes[2].queue<int>("q").enqueue(1);
    const auto job = reserved(nodes[2].queue<int>("q").reserve());
    const casty::held_lock held = nodes[2].lock("l").hold().get();

    nodes.c[0].pause();
    nodes.c[1].pause();
    nodes.c.run_for(8s);
    nodes.c[0].resume();
    nodes.c[1].resume();

    CHECK(job.ack().get());
    CHECK_FALSE(held.is_held());
  });
}

TEST_CASE("ddata/queue: a grant to an abandoned wait uses no attempt") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q", {.attempts_max = 1});
    {
      const auto waiting = queue.reserve(1min);
      nodes.c.run_for(1s);
      (void)queue.enqueue(1);
    }

    CHECK(reserved(queue.reserve()).attempt() == 1);
  });
}

TEST_CASE("ddata/queue: an element whose load function throws stays, until it is moved") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<Checked>("q");
    const auto limited = nodes[0].queue<Checked>("q", {.attempts_max = 2});
    for (const int each : {-1, -2, 3}) {
      (void)queue.enqueue({each});
    }

    CHECK(has(failure_of(queue.dequeue()), "negative"));
    CHECK(queue.size().get() == 3);
    CHECK(queue.fail_first().get());
    CHECK(has(failure_of(limited.dequeue()), "negative"));
    CHECK(has(failure_of(limited.reserve()), "negative"));

    CHECK(queue.dequeue().get().value_or(Checked{}).number == 3);
    CHECK_FALSE(queue.fail_first().get());
    CHECK_FALSE(queue.destroy().get());
    CHECK(queue.failed().size().get() == 2);
    CHECK(queue.failed().destroy().get());
  });
}

TEST_CASE("ddata/queue: later operations do not overtake the second step of a dequeue") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<Checked>("q", {.capacity = 1});
    (void)queue.enqueue({1});

    auto first = queue.dequeue();
    auto refilled = queue.enqueue({2});
    auto second = queue.dequeue();

    CHECK_FALSE(queue.destroy().get());
    CHECK(first.get().value_or(Checked{}).number == 1);
    CHECK(refilled.get() == 1);
    CHECK(second.get().value_or(Checked{}).number == 2);
  });
}

TEST_CASE("ddata/queue: impossible options are named, and change nothing") {
  with_data([](data_cluster& nodes) {
    const casty::distributed_data& data = nodes[0];
    const auto queue = data.queue<int>("q");
    (void)queue.enqueue(1);
    const auto job = reserved(queue.reserve());

    CHECK(has(thrown_by([&] { (void)data.counter("c", {.capacity = 1}); }), "capacity of"));
    CHECK(has(thrown_by([&] { (void)data.lock("l", {.reserve_for = 1s}); }), "reserve_for of"));
    CHECK(
        has(thrown_by([&] { (void)data.set<int>("s", {.attempts_max = 1}); }), "attempts_max of"));
    CHECK(has(thrown_by([&] { (void)data.queue<int>("q", {.reserve_for = -1s}); }),
              "reserve_for of"));
    CHECK(has(failure_of(queue.enqueue(2, {.delay = -1s})), "delay must not be negative"));
    CHECK(has(failure_of(queue.enqueue(2, {.wait = 1s})), "without a capacity"));
    CHECK(has(failure_of(job.nack(casty::duration::max())), "delay must have an end"));
    CHECK(has(failure_of(job.extend()), "no reserve_for"));

    CHECK(job.attempt() == 1);
    CHECK(job.ack().get());
    CHECK_FALSE(queue.destroy().get());
  });
}

TEST_CASE("ddata/queue: the log warns once of a handle that bypasses a limit of another one") {
  recorded_log log;
  const auto scenario = [&](data_cluster& nodes) {
    const auto limited = nodes[0].queue<int>("q", {.capacity = 9, .attempts_max = 3});
    const auto plain = nodes[1].queue<int>("q");
    (void)limited.enqueue(1).get();
    CHECK(reserved(limited.reserve()).nack().get());
    CHECK(plain.size().get() == 1);
    CHECK(plain.dequeue().get() == 1);
    CHECK(log.count("different limits") == 0);

    for (int round = 0; round < 2; ++round) {
      (void)plain.enqueue(2).get();
      CHECK(reserved(plain.reserve()).ack().get());
      nodes.c.run_for(11s);
    }
  };
  with_data(scenario, open_in_memory, log.with(data_nodes()));

  CHECK(log.count("different limits") == 2);
  CHECK(log.has_in_field("capacity of 'q' is 9 in one handle, and not set in another"));
  CHECK(log.has_in_field("attempts_max of 'q' is 3"));
}

}  // namespace
