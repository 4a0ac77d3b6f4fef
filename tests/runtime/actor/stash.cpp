// Releasing a part of the stash.
#include "casty/runtime/detail/stash.hpp"

#include <cstddef>
#include <cstdint>
#include <stdexcept>

#include <doctest/doctest.h>

#include "support/recording_machine.hpp"

namespace stash_test {

using namespace recording_machine;
namespace behaviors = casty::behaviors;

struct Offer {
  static constexpr bool casty_urgent = true;
  int slots;
  std::size_t released;
};
struct Shop : casty::protocol<Job, Offer> {};

// Takes a job for each slot that it was offered, and stashes the others.
casty::behavior<Shop> shop(Numbers& seen, int& calls) {
  return behaviors::with_state<Shop>(
      0,
      [&](casty::actor_context<Shop>& ctx, int& slots, Job m) {
        ++calls;
        if (slots == 0) {
          ctx.stash(m);
        } else {
          --slots;
          seen.push_back(m.number);
        }
        return behaviors::same;
      },
      [](casty::actor_context<Shop>& ctx, int& slots, Offer m) {
        slots += m.slots;
        ctx.unstash(m.released);
        return behaviors::same;
      });
}

void stash_jobs(Context& ctx, int count) {
  for (int number = 1; number <= count; ++number) {
    ctx.stash(Job{number});
  }
}

TEST_CASE("runtime/actor/stash: a machine that takes one job at a time handles each job twice") {
  for (const int jobs : {100, 1000}) {
    int calls = 0;
    bench run;
    const auto ref = run.system.spawn(shop(run.seen, calls));
    send_jobs(ref, jobs);

    for (int done = 0; done < jobs; ++done) {
      run.system.run();
      ref.tell(Offer{1, 1});
    }

    CHECK(run.finish() == then_jobs({}, jobs));
    CHECK(calls == 2 * jobs);
  }
}

TEST_CASE("runtime/actor/stash: jobs keep their order if releases overlap or are stashed again") {
  int calls = 0;
  bench run;
  const auto ref = run.system.spawn(shop(run.seen, calls));
  send_jobs(ref, 9);
  run.system.run();

  ref.tell(Offer{1, 1});
  ref.tell(Offer{1, 4});
  ref.tell(Job{10});
  run.system.run();
  ref.tell(Offer{0, SIZE_MAX});
  run.system.run();
  ref.tell(Offer{8, 8});

  CHECK(run.finish() == then_jobs({}, 10));
}

TEST_CASE("runtime/actor/stash: a resumed actor gets the next job in place of a failed one") {
  bench run;
  const auto picky = behaviors::with_state<Shop>(
      false,
      [&run](casty::actor_context<Shop>& ctx, const bool& is_open, Job m) {
        if (!is_open) {
          ctx.stash(m);
        } else if (m.number < 3) {
          throw std::runtime_error("a bad job");
        } else {
          run.seen.push_back(m.number);
        }
      },
      [](casty::actor_context<Shop>& ctx, bool& is_open, Offer m) {
        is_open = true;
        ctx.unstash(m.released);
      });
  const auto resumes = [](const std::exception_ptr&) { return casty::directive::resume; };
  const auto ref = run.system.spawn(
      behaviors::supervise(picky, casty::one_for_one_strategy{.decider = resumes}));
  send_jobs(ref, 5);
  run.system.run();

  ref.tell(Offer{1, 1});
  ref.tell(Job{0});  // fails too, but was not released

  CHECK(run.finish() == Numbers{3});
}

TEST_CASE("runtime/actor/stash: another message does not get the place of a released one") {
  bench run;

  run.ref.tell(Act{[](Context& ctx) {
    ctx.stash(Act{[](Context& later) {
      later.stash(Job{2});
      later.unstash_all();
    }});
    ctx.stash(Job{1});
    ctx.unstash(1);
  }});

  CHECK(run.finish() == Numbers{1, 2});
}

TEST_CASE("runtime/actor/stash: a stop makes a message that was stashed again a dead letter") {
  bench run;

  run.ref.tell(Act{[](Context& ctx) {
    ctx.stash(Act{[](Context& later) {
      later.stash(Act{});
      later.stop(later.self());
    }});
    ctx.unstash(1);
  }});

  CHECK(run.finish().empty());
  CHECK(run.lost == 1);
}

TEST_CASE("runtime/actor/stash: stashed counts the messages that are not released") {
  bench run;

  run.ref.tell(Act{[](Context& ctx) {
    ctx.unstash(1);
    CHECK(ctx.stashed() == 0);
    stash_jobs(ctx, 3);
    ctx.unstash(0);
    CHECK(ctx.stashed() == 3);
    ctx.unstash(1);
    CHECK(ctx.stashed() == 2);
    ctx.unstash_all();
    CHECK(ctx.stashed() == 0);
  }});
  run.ref.tell(Job{4});

  CHECK(run.finish() == then_jobs({}, 4));
}

TEST_CASE("runtime/actor/stash: urgent messages precede unstashed jobs") {
  for (const bool takes_all : {false, true}) {
    bench run;

    run.ref.tell(Act{[=](Context& ctx) {
      stash_jobs(ctx, 2);
      ctx.stash(Halt{-1});
      ctx.self().tell(Halt{-2});
      takes_all ? ctx.unstash_all() : ctx.unstash(3);
    }});

    CHECK(run.finish() == Numbers{-1, -2, 1, 2});
  }
}

TEST_CASE("runtime/actor/stash: a restart keeps the order of released and stashed jobs") {
  bench run;

  run.ref.tell(Act{[](Context& ctx) {
    stash_jobs(ctx, 3);
    ctx.unstash(1);
    throw std::runtime_error("as asked");
  }});
  run.ref.tell(Job{4});

  CHECK(run.finish() == then_jobs({}, 4));
}

TEST_CASE("runtime/actor/stash: a stop makes released and stashed jobs dead letters") {
  bench run;

  run.ref.tell(Act{[](Context& ctx) {
    stash_jobs(ctx, 3);
    ctx.unstash(1);
    ctx.stop(ctx.self());
  }});

  CHECK(run.finish().empty());
  CHECK(run.lost == 3);
}

}  // namespace stash_test
