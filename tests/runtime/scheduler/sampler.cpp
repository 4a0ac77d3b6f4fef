#include <future>
#include <string>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/metrics.hpp"
#include "observe/health.hpp"
#include "support/awaited_log.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct Block {};

TEST_CASE("runtime/scheduler/sampler: a long handler is logged while it runs, and gets the time") {
  support::awaited_log log;
  std::promise<void> release;
  const auto blocker = behaviors::receive<Block>([released = release.get_future().share()](Block) {
    released.wait();
    return behaviors::same;
  });
  casty::actor_system system({.workers = 1, .log_to = log.hook()});
  const casty::detail::worker_pool& pool = pool_of(*casty::detail::services_of(system));
  const auto dies_within = [&](int seconds) {
    return casty::observe::death_of(pool, (pool.now() + casty::duration::seconds(seconds)).count())
        .has_value();
  };

  system.spawn(blocker, "dedicated", {.dispatcher = casty::dispatcher::blocking}).tell(Block{});
  system.spawn(blocker, "shared").tell(Block{});
  const std::string line = log.await("a handler blocks its worker");

  CHECK(line.starts_with("a handler blocks its worker actor=/user/shared message=Block seconds="));
  CHECK(log.lines().size() == 1);
  const casty::metrics_snapshot metrics = casty::metrics_of(system);
  CHECK(metrics.value_of("casty_handler_seconds_total", {{"message", "Block"}}) > 0);
  CHECK(metrics.value_of("casty_worker_delay_seconds") > 0);
  CHECK_FALSE(dies_within(0));
  CHECK(dies_within(29));
  release.set_value();
}

}  // namespace
