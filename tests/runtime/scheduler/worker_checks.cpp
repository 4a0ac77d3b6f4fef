#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/awaited_log.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::duration;

struct Job {};

casty::behavior<Job> taking(duration time) {
  return behaviors::receive<Job>(
      [time](casty::actor_context<Job>& ctx, Job) -> casty::task<casty::behavior<Job>> {
        co_await ctx.sleep(time);
        co_return behaviors::same;
      });
}

TEST_CASE("runtime/scheduler/worker_checks: the log names a mailbox that keeps growing") {
  support::awaited_log log;
  casty::actor_system system({.workers = 2, .log_to = log.hook()});
  const auto quick = system.spawn(taking(duration()), "quick");
  const auto slow = system.spawn(taking(duration::seconds(3600)), "slow");

  system.tick("quick", quick, Job{}, duration::milliseconds(10));
  system.tick("slow", slow, Job{}, duration::milliseconds(10));

  CHECK(
      log.await("keeps growing").starts_with("a mailbox keeps growing actor=/user/slow messages="));
  system.cancel_schedule("quick");
  system.cancel_schedule("slow");
}

}  // namespace
