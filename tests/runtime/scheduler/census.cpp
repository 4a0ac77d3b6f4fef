#include "runtime/scheduler/census.hpp"

#include <cstdint>
#include <map>
#include <memory>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/testkit/test_system.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace {

namespace behaviors = casty::behaviors;
namespace detail = casty::detail;

struct Nothing {};

casty::behavior<Nothing> idle() { return behaviors::receive<Nothing>(behaviors::ignore<Nothing>); }

casty::behavior<Nothing> parent_of(int children) {
  return behaviors::setup<Nothing>([children](casty::actor_context<Nothing>& ctx) {
    for (int count = 0; count < children; ++count) {
      ctx.spawn(idle());
    }
    return idle();
  });
}

// Counts the visits of each actor, and stops every `stop_interval`-th one that has a parent.
std::map<std::uint64_t, int> visits_in(casty::testkit::test_system& system,
                                       std::uint64_t stop_interval, std::uint64_t& rounds) {
  std::map<std::uint64_t, int> visits;
  bool has_ended = false;
  auto shared = std::make_shared<detail::census>(
      [&](detail::worker& worker, const detail::cell& actor, std::uint64_t /*mailbox*/) {
        ++visits[number_of(&actor)];
        if (actor.parent != nullptr && visits.size() % stop_interval == 0) {
          worker.request_stop(const_cast<detail::cell*>(&actor));
        }
        return true;
      },
      [&] { has_ended = true; });
  for (detail::worker* const each : pool_of(*detail::services_of(system)).all_workers()) {
    begin_census(shared, *each->inbox);
  }
  system.advance(casty::duration::seconds(1));
  rounds = shared->progress();
  shared.reset();
  CHECK(has_ended);
  return visits;
}

TEST_CASE("runtime/scheduler/census: each actor is visited once, in several rounds") {
  for (const std::uint64_t stop_interval : {std::uint64_t{1'000'000}, std::uint64_t{2}}) {
    casty::testkit::test_system system(1, {.workers = 1});
    system.spawn(parent_of(5000));
    system.drain();

    std::uint64_t rounds = 0;
    const auto visits = visits_in(system, stop_interval, rounds);

    CHECK(visits.size() == 5001);
    CHECK(std::ranges::all_of(visits, [](const auto& each) { return each.second == 1; }));
    CHECK(rounds >= 5);
  }
}

TEST_CASE("runtime/scheduler/census: children on other workers are visited, with their children") {
  casty::testkit::test_system system(1, {.workers = 3});
  system.spawn(behaviors::pool(6, parent_of(2)));
  system.drain();

  std::uint64_t rounds = 0;

  CHECK(visits_in(system, 1'000'000, rounds).size() == 1 + 6 + 12);
}

}  // namespace
