// Pools over several workers.
#include "casty/runtime/routers.hpp"

#include <atomic>
#include <chrono>
#include <semaphore>
#include <set>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "runtime/state/worker.hpp"

namespace {

namespace behaviors = casty::behaviors;
namespace routing = casty::routing;
using casty::behavior;
using namespace std::chrono_literals;

struct Where {
  casty::reply_to<unsigned> reply_to;
};
struct Block {
  casty::reply_to<unsigned> reply_to;
};
struct Job : casty::protocol<Where, Block> {};

struct blocked_job {
  std::atomic<bool> has_begun{false};
  std::binary_semaphore end{0};
};

// The routee with the number 0 is on the worker of the router: it does not block.
behavior<Job> job(blocked_job& blocked, unsigned number = 0) {
  return behaviors::receive<Job>(
      [](const Where& where) {
        where.reply_to.tell(casty::detail::worker::current()->number);
        return behaviors::same;
      },
      [&blocked, number](const Block& block) {
        if (number != 0) {
          blocked.has_begun = true;
          blocked.end.acquire();
        }
        block.reply_to.tell(casty::detail::worker::current()->number);
        return behaviors::same;
      });
}

TEST_CASE("runtime/routers_workers: a pool uses all workers") {
  blocked_job blocked;
  casty::actor_system system({.name = "pools", .workers = 3});
  const auto pool = system.spawn(
      behaviors::pool(3, [&blocked](unsigned number) { return job(blocked, number); }));

  std::set<unsigned> workers;
  for (int each = 0; each < 3; ++each) {
    workers.insert(system.ask<Where>(pool).get());
  }

  CHECK(workers == std::set<unsigned>{0, 1, 2});
}

TEST_CASE("runtime/routers_workers: a busy routee on another worker gets no further messages") {
  blocked_job blocked;
  casty::actor_system system({.name = "pools", .workers = 2});
  const auto pool =
      system.spawn(behaviors::pool(2, [&blocked](unsigned number) { return job(blocked, number); },
                                   {.strategy = routing::least_loaded}));
  const unsigned router = system.ask<Where>(pool).get();
  std::vector<casty::future<unsigned>> asked;
  while (!blocked.has_begun) {
    asked.push_back(system.ask<Block>(pool));
    // A second open ask would make both routees busy.
    while (!blocked.has_begun && !asked.back().is_ready_within(1ms)) {
    }
  }

  for (int each = 0; each < 10; ++each) {
    CHECK(system.ask<Where>(pool).get() == router);
  }
  blocked.end.release(1);
}

TEST_CASE(
    "runtime/routers_workers: the receptionist does not count in the placement of top-level "
    "actors") {
  blocked_job blocked;
  casty::actor_system system({.name = "pools", .workers = 2});
  const auto first = system.spawn(job(blocked));
  casty::receptionist(system).register_service(casty::service_key<Job>("jobs"), first);
  const auto second = system.spawn(job(blocked));

  CHECK(system.ask<Where>(first).get() != system.ask<Where>(second).get());
}

}  // namespace
