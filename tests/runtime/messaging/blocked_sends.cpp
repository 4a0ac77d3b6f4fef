#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/config/load.hpp"
#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace routing = casty::routing;
using casty::actor_ref;
using casty::testkit::test_system;

struct Job {
  int number;
};

constexpr casty::spawn_options narrow{
    .mailbox = {.capacity = 2, .overflow = casty::overflow::backpressure}};

struct Counts {
  int sent = 0;
  int handled = 0;
  int failed = 0;
  int backlog_max = 0;
};

casty::behavior<Job> slow_worker(Counts& counts) {
  return behaviors::receive<Job>(
      [&counts](casty::actor_context<Job>& ctx, Job /*m*/) -> casty::task<void> {
        co_await ctx.sleep(2ms);
        ++counts.handled;
      });
}

void send_jobs(test_system& system, const actor_ref<Job>& to, int jobs, Counts& counts) {
  const auto feeder = behaviors::receive<Job>([&counts, to](Job m) -> casty::task<void> {
    while (counts.sent < m.number) {
      co_await to.send<Job>(counts.sent);
      counts.backlog_max = std::max(counts.backlog_max, ++counts.sent - counts.handled);
    }
  });
  system.spawn(feeder).tell<Job>(jobs);
  system.advance(1min);
}

TEST_CASE("runtime/messaging/blocked_sends: a pool passes backpressure on, with each strategy") {
  const auto by_number = routing::consistent_hash([](const Job& m) { return m.number; });
  const std::vector<casty::pool_options<Job>> choices{
      {.routees = narrow},
      {.strategy = routing::random, .routees = narrow},
      {.strategy = routing::least_loaded, .routees = narrow},
      {.strategy = by_number, .routees = narrow}};
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Counts counts;
    test_system system(seed, {.workers = 3});
    const auto pool = behaviors::pool(3, slow_worker(counts), choices[seed % choices.size()]);

    send_jobs(system, system.spawn(pool), 100, counts);

    CHECK(counts.handled == 100);
    CHECK(counts.backlog_max <= 16);
    CHECK(system.counts().dead == 0);
  }
}

TEST_CASE("runtime/messaging/blocked_sends: a broadcast waits for each routee") {
  Counts counts;
  test_system system(1, {.workers = 3});
  const auto pool = system.spawn(behaviors::pool(
      3, slow_worker(counts), {.broadcast = routing::broadcast<Job>, .routees = narrow}));

  send_jobs(system, pool, 100, counts);

  CHECK(counts.handled == 300);
  CHECK(system.counts().dead == 0);
}

TEST_CASE("runtime/messaging/blocked_sends: the capacity of a pool also bounds its routees") {
  Counts counts;
  test_system system;

  send_jobs(system, system.spawn(behaviors::pool(3, slow_worker(counts)), narrow), 100, counts);

  CHECK(counts.handled == 100);
  CHECK(counts.backlog_max <= 12);
}

TEST_CASE("runtime/messaging/blocked_sends: a group passes backpressure on") {
  Counts counts;
  test_system system(1, {.workers = 2});
  const casty::service_key<Job> key("jobs");
  casty::receptionist(system).register_service(key, system.spawn(slow_worker(counts), narrow));
  const auto group = system.spawn(behaviors::group(key));
  system.drain();

  send_jobs(system, group, 3000, counts);

  CHECK(counts.handled == 3000);
  CHECK(counts.backlog_max <= 1030);
}

TEST_CASE("runtime/messaging/blocked_sends: a group takes a burst of tells for unbounded routees") {
  Counts counts;
  test_system system;
  const casty::service_key<Job> key("jobs");
  casty::receptionist(system).register_service(key, system.spawn(slow_worker(counts)));
  const auto group = system.spawn(behaviors::group(key));

  for (int number = 0; number < 3000; ++number) {
    group.tell<Job>(number);
  }
  system.advance(1min);

  CHECK(counts.handled == 3000);
}

TEST_CASE("runtime/messaging/blocked_sends: a capacity in the code keeps the policy of the file") {
  Counts counts;
  test_system system(1, {.config = casty::parse_config(
                             "[actors.a]\nmailbox = { capacity = 8, overflow = 'backpressure' }")});

  send_jobs(system, system.spawn(slow_worker(counts), "a", {.mailbox = {.capacity = 16}}), 100,
            counts);

  CHECK(counts.handled == 100);
  CHECK(counts.backlog_max == 17);
}

TEST_CASE("runtime/messaging/blocked_sends: a send waits for room under a policy that drops") {
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    const casty::spawn_options dropping{
        .mailbox = {2, seed % 2 == 0 ? casty::overflow::drop_new : casty::overflow::drop_oldest}};
    Counts counts;
    test_system system(seed, {.workers = 3});
    const casty::service_key<Job> key("jobs");
    auto receiver = system.spawn(slow_worker(counts), dropping);
    if (seed % 3 == 1) {
      receiver = system.spawn(behaviors::pool(3, slow_worker(counts), {.routees = dropping}));
    } else if (seed % 3 == 2) {
      casty::receptionist(system).register_service(key, receiver);
      receiver = system.spawn(behaviors::group(key), narrow);
      system.drain();
    }

    send_jobs(system, receiver, 100, counts);

    CHECK(counts.handled == 100);
    CHECK(counts.backlog_max <= 20);
    CHECK(system.counts().dead == 0);
  }
}

TEST_CASE("runtime/messaging/blocked_sends: no tell displaces the message of a send") {
  std::vector<int> handled;
  test_system system(1, {.log = casty::log_level::off});
  const auto record = [&handled](casty::actor_context<Job>& ctx, Job m) -> casty::task<void> {
    co_await ctx.sleep(1s);
    handled.push_back(m.number);
  };
  const auto receiver =
      system.spawn(behaviors::receive<Job>(record), {.mailbox = {2, casty::overflow::drop_oldest}});
  receiver.tell<Job>(0);
  system.advance(1ms);
  receiver.send<Job>(1).then([](casty::errc failure) { CHECK(failure == casty::errc{}); });
  for (int number = 2; number < 6; ++number) {
    system.advance(1ms);
    receiver.tell<Job>(number);
  }
  system.advance(1min);

  CHECK(handled == std::vector{0, 1, 5});
}

// Each job causes three smaller ones.
casty::behavior<Job> crawler(const std::optional<actor_ref<Job>>& next, Counts& counts) {
  return behaviors::receive<Job>([&next, &counts](Job m) -> casty::task<void> {
    for (int link = 0; next && m.number > 0 && link < 3; ++link) {
      try {
        co_await next->send<Job>(m.number - 1);
        ++counts.sent;
      } catch (const casty::error& failure) {
        CHECK(failure.code() == casty::errc::mailbox_full);
        ++counts.failed;
      }
    }
    ++counts.handled;
  });
}

TEST_CASE("runtime/messaging/blocked_sends: a send that closes a cycle fails") {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    Counts counts;
    std::optional<actor_ref<Job>> first;
    std::optional<actor_ref<Job>> second;
    test_system system(seed, {.workers = 3, .log = casty::log_level::off});
    const auto options = seed % 4 < 2 ? narrow : casty::spawn_options{.mailbox = {.capacity = 2}};
    const auto start = system.spawn(crawler(second, counts), options);
    first = start;
    second = seed % 2 == 0
                 ? system.spawn(crawler(first, counts), options)
                 : system.spawn(behaviors::pool(2, crawler(first, counts), {.routees = options}));

    start.tell<Job>(7);

    CHECK(system.drain());
    CHECK(counts.failed > 0);
    CHECK(counts.handled == counts.sent + 1);
  }
}

TEST_CASE("runtime/messaging/blocked_sends: no send of a chain fails") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Counts counts;
    std::vector<std::optional<actor_ref<Job>>> stages(6);
    test_system system(seed, {.workers = 3});
    for (std::size_t at = 1; at < stages.size(); ++at) {
      stages[at] = system.spawn(crawler(stages[at - 1], counts), narrow);
    }

    stages.back().value().tell<Job>(4);

    CHECK(system.drain());
    CHECK(counts.handled == 121);
  }
}

}  // namespace
