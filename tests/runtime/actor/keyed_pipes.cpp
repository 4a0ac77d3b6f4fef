// Pipes with keys, and mappers that return nothing.
#include <chrono>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/ask_many.hpp"
#include "casty/runtime/trace.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/recorded_spans.hpp"
#include "support/scripted_actor.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::scripted;
using casty::result;
using numbers = std::vector<int>;

struct Pipes {
  void run(std::function<void(context&)> step) {
    actor.tell(Run{std::move(step)});
    system.run();
  }
  Run note(int number) {
    return {[this, number](context&) { seen.push_back(number); }};
  }
  std::function<Run(result<int>)> mapper(int number) {
    return [this, number, held = token](const result<int>&) { return note(number); };
  }

  numbers seen;
  std::shared_ptr<int> token = std::make_shared<int>();
  kept_replies kept;
  support::recorded_spans spans;
  casty::testkit::test_system system{1, {.log = casty::log_level::off}};
  casty::actor_ref<Asker> actor = system.spawn(asker());
  casty::actor_ref<Get> quick = system.spawn(replying(1));
  casty::actor_ref<Get> silent = system.spawn(keeping(kept));
};

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: a cancelled pipe gives no message") {
  // After the sleep, a reply or a timeout is in the mailbox, or the ask is still open.
  const auto cancel_after_sleep = [&](casty::actor_ref<Get> to, casty::duration timeout) {
    actor.tell(Await{[&](context& ctx) -> casty::task<void> {
      ctx.pipe_to_self("ask", ctx.ask<Get>(to).within(timeout), mapper(1));
      ctx.pipe_to_self("future", system.ask<Get>(to).within(timeout), mapper(2));
      co_await ctx.sleep(2s);
      CHECK(ctx.cancel_pipe("ask"));
      CHECK(ctx.cancel_pipe("future"));
      CHECK(token.use_count() == 1);
      CHECK_FALSE(ctx.cancel_pipe("ask"));
    }});
    system.advance(10s);
  };

  cancel_after_sleep(quick, 1s);
  cancel_after_sleep(silent, 1s);
  cancel_after_sleep(silent, 5s);

  CHECK(seen.empty());
  CHECK(system.balanced());
}

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: the same key replaces a pipe") {
  run([&](context& ctx) {
    CHECK_FALSE(ctx.cancel_pipe("key"));
    ctx.pipe_to_self("key", ctx.ask<Get>(quick), mapper(1));
    ctx.pipe_to_self("key", system.ask<Get>(quick), mapper(2));
    ctx.pipe_to_self("key", ctx.ask<Get>(quick), mapper(3));
    CHECK(token.use_count() == 2);
  });

  CHECK(seen == numbers{3});
}

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: a timer with the same key is independent") {
  run([&](context& ctx) {
    ctx.pipe_to_self("poll", ctx.ask<Get>(quick), mapper(1));
    ctx.timers().cancel_all();
    ctx.timers().once("poll", note(2), 1s);
  });
  run([](context& ctx) { CHECK_FALSE(ctx.cancel_pipe("poll")); });
  system.advance(2s);

  CHECK(seen == numbers{1, 2});
}

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: the key is free while the mapper runs") {
  run([&](context& ctx) {
    ctx.pipe_to_self("key", ctx.ask<Get>(quick), [this, ctx](const result<int>&) mutable {
      CHECK_FALSE(ctx.cancel_pipe("key"));
      ctx.pipe_to_self("key", ctx.ask<Get>(silent), mapper(2));
      return note(1);
    });
  });

  run([](context& ctx) { CHECK(ctx.cancel_pipe("key")); });
  CHECK(seen == numbers{1});
}

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: a restart by a mapper ends all keys") {
  run([&](context& ctx) {
    ctx.pipe_to_self("open", ctx.ask<Get>(silent), mapper(1));
    ctx.pipe_to_self("fails", ctx.ask<Get>(quick),
                     [](const result<int>&) { throw std::runtime_error("failed"); });
  });

  run([&](context& ctx) {
    CHECK_FALSE(ctx.cancel_pipe("open"));
    ctx.pipe_to_self("fails", ctx.ask<Get>(quick), mapper(2));
  });
  system.advance(10s);

  CHECK(seen == numbers{2});
}

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: a taken ask changes and leaks nothing") {
  run([&](context& ctx) {
    const auto taken = [&] {
      auto asked = ctx.ask<Get>(quick);
      (void)asked.outcome();
      return asked;
    };
    ctx.pipe_to_self("key", ctx.ask<Get>(quick), mapper(1));
    CHECK_THROWS_AS(ctx.pipe_to_self("key", taken(), mapper(2)), casty::error);
    CHECK_THROWS_AS(ctx.pipe_to_self(taken(), mapper(3)), casty::error);
  });

  CHECK(seen == numbers{1});
  CHECK(token.use_count() == 1);
}

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: a traced actor takes 50,000 keys") {
  const casty::trace_scope scope(support::a_traceparent);
  run([&](context& ctx) {
    for (int each = 0; each < 50'000; ++each) {
      ctx.pipe_to_self(std::to_string(each), ctx.ask<Get>(quick), mapper(each));
    }
    for (int each = 1; each < 50'000; ++each) {
      ctx.cancel_pipe(std::to_string(each));
    }
  });

  CHECK(seen == numbers{0});
}

TEST_CASE_FIXTURE(Pipes, "runtime/actor/keyed_pipes: a mapper sends within the trace of its pipe") {
  casty::set_tracing(system, spans.options());
  {
    const casty::trace_scope scope(support::a_traceparent);
    actor.tell(Run{[&](context& ctx) {
      ctx.pipe_to_self("key", ctx.ask_all<Get>({quick, quick}),
                       [&](const auto&) { actor.tell(note(1)); });
    }});
  }

  system.advance(10s);

  CHECK(spans.paths().size() == 4);
}

}  // namespace
