#include "runtime/messaging/ask_deadlines.hpp"

#include <algorithm>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::duration;
using casty::testkit::test_system;

struct Query {
  casty::reply_to<int> reply_to;
};
struct Start {
  casty::actor_ref<Query> server;
};
using Context = casty::actor_context<Start>;
using Requests = std::vector<casty::reply_to<int>>;

// Stops the caller after its handler, and counts the requests that become late in the third second
// of their timeout of 5 s.
template <class Handler>
void expect_late_requests(int expected, Handler handler) {
  const auto run = [&](test_system& system, Requests& requests) {
    const auto server = system.spawn(behaviors::receive<Query>([&](const Query& m) {
      requests.push_back(m.reply_to);
      return behaviors::same;
    }));
    const auto caller = system.spawn(
        behaviors::supervise(behaviors::receive<Start>(handler), casty::one_for_one_strategy{}));
    const auto late = [&] {
      return std::ranges::count_if(requests, &casty::reply_to<int>::is_late);
    };

    caller.tell(Start{server});
    system.run();
    system.stop(caller);

    system.advance(duration::seconds(2));
    REQUIRE_FALSE(requests.empty());
    CHECK(late() == 0);
    system.advance(duration::seconds(1));
    CHECK(late() == expected);
    system.advance(duration::seconds(60));
    CHECK(late() == expected);
    requests.clear();
  };
  support::under_seeds<Requests>(run, 3);
}

TEST_CASE("runtime/messaging/ask_deadlines: a piped ask keeps its deadline when its actor ends") {
  for (const casty::outcome next : {behaviors::same, behaviors::stopped, behaviors::restart}) {
    expect_late_requests(1, [next](Context& ctx, Start m) {
      ctx.pipe_to_self(ctx.ask<Query>(m.server), [m](const casty::result<int>&) { return m; });
      return next;
    });
  }
}

TEST_CASE("runtime/messaging/ask_deadlines: all asks of a stopped handler keep their deadlines") {
  expect_late_requests(2, [](Context& ctx, Start m) -> casty::task<casty::behavior<Start>> {
    auto first = ctx.ask<Query>(m.server);
    auto second = ctx.ask<Query>(m.server);
    co_await first;
    co_await second;
    co_return behaviors::same;
  });
}

TEST_CASE("runtime/messaging/ask_deadlines: the future of a stopped handler keeps its deadline") {
  expect_late_requests(1, [](Context& ctx, Start m) -> casty::task<casty::behavior<Start>> {
    auto asked = ctx.system().ask<Query>(m.server);
    co_await asked;
    co_return behaviors::same;
  });
}

TEST_CASE("runtime/messaging/ask_deadlines: a discarded ask is never late") {
  expect_late_requests(0, [](Context& ctx, Start m) {
    (void)ctx.ask<Query>(m.server);
    (void)ctx.system().ask<Query>(m.server);
    return behaviors::stopped;
  });
}

}  // namespace
