#include "runtime/actor/foreign_stop.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>

#include <doctest/doctest.h>

#include "support/other_library.hpp"

namespace {

using namespace other_library;
using namespace std::chrono_literals;
using casty::task;
namespace behaviors = casty::behaviors;

// The state and the frame each have a copy of the token.
casty::behavior<Runner> querying(Stage* stage) {
  return runner([stage, state = stage->token](Context&) { return query_rows(stage); });
}

// Its child fails during the query.
casty::behavior<Runner> restarting(Stage* stage) {
  const auto child = behaviors::supervise(
      behaviors::receive<Run>([](Run) -> casty::outcome { throw std::runtime_error("broken"); }),
      casty::one_for_one_strategy{.decider = casty::decide([](const std::exception&) {
                                    return casty::directive::escalate;
                                  })});
  return behaviors::supervise(runner([stage, child](Context& ctx) {
                                ctx.spawn(child).tell(Run{});
                                return query_rows(stage);
                              }),
                              casty::one_for_one_strategy{});
}

TEST_CASE_FIXTURE(
    Stage,
    "runtime/actor/foreign_stop: a stop waits for the handle, and skips the rest of the handler") {
  stop(start(querying(this)));
  system.advance(20s);
  CHECK(token.use_count() == 3);

  query->complete(1);
  system.run();

  CHECK_FALSE(is_runner_alive());
  CHECK(token.use_count() == 1);
  CHECK(*token == 0);
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/foreign_stop: post_stop can cancel the operation") {
  stop(
      start(behaviors::with_lifecycle(querying(this), {.post_stop = [&] { query->complete(0); }})));

  CHECK_FALSE(is_runner_alive());
  CHECK(*token == 0);
}

TEST_CASE_FIXTURE(
    Stage,
    "runtime/actor/foreign_stop: an awaiter that cancels on destruction does not delay a stop") {
  stop(start(runner([](Context&) -> task<int> {
    const std::suspend_always forever;
    co_await forever;
    co_return 0;
  })));

  CHECK_FALSE(is_runner_alive());
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/actor/foreign_stop: after the time limit, the actor stops and its "
                  "memory stays valid") {
  const auto sleeps = [](Context& ctx) -> task<void> { co_await ctx.sleep(40s); };
  stop(start(runner([&, state = token](Context& ctx) -> task<int> {
    const auto sleeper = sleeps(ctx);
    const int rows = co_await query_rows(this);
    co_return rows;
  })));

  system.advance(60s);
  CHECK_FALSE(is_runner_alive());
  query->complete(1);

  CHECK(system.drain(1s));
  CHECK(token.use_count() == 3);
  CHECK(log.find("in post_stop: Query") != std::string::npos);
  CHECK(log.find("casty::cancels_on_destruction") != std::string::npos);
}

TEST_CASE_FIXTURE(
    Stage, "runtime/actor/foreign_stop: a system terminates in time, and the handle stays valid") {
  start(querying(this));
  const casty::duration began = system.now();

  system.terminate();
  query->complete(1);

  CHECK(system.now() - began < 6s);
  CHECK(*token == 0);
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/foreign_stop: a restart waits for the handle") {
  auto sum = system.ask<Get>(start(restarting(this)));
  CHECK_FALSE(sum.is_ready_within(1s));

  query->complete(1);

  CHECK(sum.get() == 0);
  CHECK(token.use_count() == 1);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/actor/foreign_stop: a restart becomes a stop after the time limit") {
  start(restarting(this));

  system.advance(31s);
  query->complete(1);
  system.run();

  CHECK_FALSE(is_runner_alive());
  CHECK(token.use_count() == 1);
}

TEST_CASE_FIXTURE(
    Stage,
    "runtime/actor/foreign_stop: the frame of a task in the state lives until the handle returns") {
  auto kept = std::make_shared<std::optional<task<int>>>();
  const auto actor = start(runner([this, state = std::move(kept)](Context&) -> task<int> {
    state->emplace(query_rows(this));
    co_return 0;
  }));
  stop(actor);
  CHECK(token.use_count() == 2);

  query->complete(1);
  system.run();

  CHECK_FALSE(is_runner_alive());
  CHECK(token.use_count() == 1);
}

}  // namespace
