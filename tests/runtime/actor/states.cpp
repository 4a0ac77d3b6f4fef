// The order in which a state ends, and the corners that the model in states_model.cpp leaves out.
#include "runtime/actor/states.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

namespace states_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;

struct Machine;
using Context = casty::actor_context<Machine>;
using Behavior = casty::behavior<Machine>;
using Events = std::vector<std::string>;

struct Tick {};
struct Do {
  std::function<Behavior(Context&)> action;
};
struct Machine : casty::protocol<Tick, Do> {};

struct Stage {
  // Notes its destruction.
  std::shared_ptr<void> witness(const std::string& event) {
    return {nullptr, [this, event](void* /*none*/) { events.push_back(event); }};
  }
  Behavior obedient(std::shared_ptr<void> data = nullptr) {
    return behaviors::with_state<Machine>(
        std::move(data),
        [this](Context& ctx, Tick m) { is_stashing ? ctx.stash(m) : events.push_back("tick"); },
        [](Context& ctx, const Do& m) { return m.action(ctx); });
  }
  // Has a child with a fixed name, an exit action and data.
  Behavior connected(const std::string& name) {
    return behaviors::state<Machine>([this, name](Context& ctx) {
      events.push_back("enter " + name);
      ctx.spawn(obedient(witness("child of " + name)), "connection");
      ctx.on_exit([this, name] { events.push_back("exit " + name); });
      return obedient(witness("data of " + name));
    });
  }
  void run(const casty::actor_ref<Machine>& actor, const std::function<void(Context&)>& action) {
    actor.tell(Do{[action](Context& ctx) -> Behavior {
      action(ctx);
      return behaviors::same;
    }});
    system.run();
  }
  static void go(const casty::actor_ref<Machine>& actor, const Behavior& next) {
    actor.tell(Do{[next](Context& /*ctx*/) { return next; }});
  }
  void fail(const casty::actor_ref<Machine>& actor) {
    run(actor, [](Context& /*ctx*/) { throw std::runtime_error("broken"); });
  }
  bool has_stopped(const casty::any_ref& actor) {
    return system.when_stopped(actor).within(1ms).wait().has_value();
  }

  Events events;
  bool is_stashing = false;
  std::string log;
  casty::testkit::test_system system{
      1, {.log = casty::log_level::warning, .log_to = [this](const casty::log_line& line) {
            log += line.text;
            for (const casty::log_field& each : line.fields) {
              log += each.value.type() == casty::log_value::kind::text ? each.value.text() : "";
            }
          }}};
};

namespace {

Behavior supervised(Behavior inner) {
  return behaviors::supervise(std::move(inner), casty::one_for_one_strategy{});
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/states: a state has ended before the next one begins") {
  const auto actor = system.spawn(connected("a"));

  go(actor, connected("b"));
  actor.tell(Tick{});
  system.run();

  CHECK(events == Events{"enter a", "child of a", "exit a", "data of a", "enter b", "tick"});
  CHECK(system.balanced());
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/states: a coroutine leaves a state like any handler") {
  const auto waiting = behaviors::state<Machine>([this](Context& ctx) {
    ctx.spawn(obedient(witness("child")), "connection");
    return behaviors::receive<Machine>(
        [this, &ctx](Tick /*m*/) -> casty::task<Behavior> {
          ctx.timers().once("outlasts", Tick{}, 5s);
          co_await ctx.sleep(1s);
          co_return connected("b");
        },
        behaviors::ignore<Do>);
  });

  system.spawn(waiting).tell(Tick{});
  system.advance(10s);

  CHECK(events == Events{"child", "enter b", "tick"});
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/states: exit actions run at a restart and at a stop") {
  const auto actor = system.spawn(behaviors::with_lifecycle(
      supervised(connected("a")), {.post_stop = [this] { events.emplace_back("post_stop"); }}));

  fail(actor);
  system.stop(actor);
  system.run();

  CHECK(events == Events{"enter a", "child of a", "exit a", "data of a", "enter a", "child of a",
                         "exit a", "post_stop", "data of a"});
}

TEST_CASE("runtime/actor/states: a stop at any point of a transition ends each state once") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    Stage stage;
    casty::testkit::test_system system(seed, {.workers = 2, .log = casty::log_level::off});
    const auto actor = system.spawn(stage.connected("a"));
    system.run();

    actor.tell(Do{[&](Context& ctx) {
      if (seed % 2 == 0) {
        ctx.stop(ctx.self());
      } else {
        system.spawn(stage.obedient()).tell(Do{[actor](Context& other) -> Behavior {
          other.stop(actor);
          return behaviors::same;
        }});
      }
      return stage.connected("b");
    }});
    system.run();

    CHECK(std::ranges::count(stage.events, "exit a") == 1);
    CHECK(std::ranges::count(stage.events, "exit b") ==
          std::ranges::count(stage.events, "enter b"));
    CHECK(system.balanced());
  }
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/states: all exit actions run, although one throws") {
  const auto actor = system.spawn(supervised(connected("a")));
  run(actor, [](Context& ctx) { ctx.on_exit([] { throw std::runtime_error("stuck switch"); }); });

  go(actor, connected("b"));
  system.run();

  CHECK(events == Events{"enter a", "child of a", "exit a", "data of a", "enter a"});
  CHECK(log.find("stuck switch") != std::string::npos);
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/states: on_exit fails outside of a state") {
  run(system.spawn(obedient()), [](Context& ctx) { ctx.on_exit([] {}); });

  CHECK(log.find("needs a behaviors::state") != std::string::npos);
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/states: the same handlers with new data continue a state") {
  const auto actor = system.spawn(connected("a"));

  go(actor, obedient());
  system.run();

  CHECK(events == Events{"enter a", "data of a"});
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/states: a receive timeout ends with its state") {
  const auto actor = system.spawn(connected("a"));
  run(actor, [](Context& ctx) { ctx.set_receive_timeout(1s, Tick{}); });

  go(actor, connected("b"));
  system.advance(5s);

  CHECK(std::ranges::count(events, "tick") == 0);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/actor/states: a restart cannot repair the child of an outer state") {
  std::optional<casty::actor_ref<Machine>> child;
  const auto actor = system.spawn(behaviors::state<Machine>([&](Context& ctx) {
    const auto escalates =
        casty::decide([](const std::exception& /*failure*/) { return casty::directive::escalate; });
    child = ctx.spawn(
        behaviors::supervise(obedient(), casty::one_for_one_strategy{.decider = escalates}));
    return supervised(obedient());
  }));
  fail(actor);
  REQUIRE(child.has_value());
  REQUIRE_FALSE(has_stopped(child.value()));

  fail(child.value());

  CHECK(has_stopped(actor));
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/actor/states: a timer that a handler sets again keeps its owner") {
  const auto actor = system.spawn(behaviors::state<Machine>([this](Context& ctx) {
    ctx.timers().once("beat", Tick{}, 1s);
    return supervised(behaviors::receive<Machine>(
        [this, &ctx](Tick m) {
          events.emplace_back("tick");
          ctx.timers().once("beat", m, 1s);
        },
        [&ctx](const Do& m) { return m.action(ctx); }));
  }));
  system.advance(1500ms);
  run(actor, [](Context& ctx) { ctx.timers().once("beat", Tick{}, 2s); });

  fail(actor);
  system.advance(3500ms);

  CHECK(events == Events(3, "tick"));
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/actor/states: taking the timer of an outer state gives a warning") {
  const auto with_beat = [](const Behavior& inner) {
    return behaviors::state<Machine>([inner](Context& ctx) {
      ctx.timers().every("beat", Tick{}, 1s);
      return inner;
    });
  };

  system.spawn(with_beat(supervised(with_beat(obedient()))));
  system.run();

  CHECK(log.find("use another keybeat") != std::string::npos);
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/actor/kept_work: a restart ends only the work inside its strategy") {
  const auto inner = behaviors::setup<Machine>([this](Context& ctx) {
    ctx.spawn(obedient(witness("inner child")), "inner");
    return obedient();
  });
  const auto actor = system.spawn(behaviors::setup<Machine>([&](Context& ctx) {
    ctx.spawn(obedient(witness("outer child")), "outer");
    ctx.timers().every("heartbeat", Tick{}, 1s);
    return supervised(inner);
  }));
  run(actor, [](Context& ctx) { ctx.timers().every("of a handler", Tick{}, 1s); });

  fail(actor);
  fail(actor);
  system.advance(1500ms);

  CHECK(events == Events{"inner child", "inner child", "tick"});
  system.stop(actor);
  system.run();
  CHECK(std::ranges::count(events, "outer child") == 1);
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/kept_work: a pipe of an outer setup outlasts a restart") {
  std::optional<casty::reply_to<int>> open;
  const auto actor = system.spawn(behaviors::setup<Machine>([&](Context& ctx) {
    ctx.pipe_to_self(ctx.await<int>([&](casty::reply_to<int> to) { open = std::move(to); }),
                     [](const casty::result<int>& /*reply*/) { return Tick{}; });
    return supervised(obedient());
  }));

  fail(actor);
  open.value().tell(1);
  system.run();

  CHECK(events == Events{"tick"});
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/kept_work: post_restart replaces the work of pre_start") {
  const auto start = [this](Context& ctx) { ctx.spawn(obedient(witness("child")), "child"); };
  const auto actor = system.spawn(behaviors::with_lifecycle(
      supervised(obedient()), {.pre_start = start, .post_restart = start}));

  fail(actor);

  CHECK(events == Events{"child"});
  CHECK_FALSE(has_stopped(actor));
}

TEST_CASE_FIXTURE(Stage, "runtime/actor/interceptors: the hooks of a later behavior stop once") {
  const auto holding = [this](const std::string& name) {
    return behaviors::with_lifecycle(obedient(),
                                     {.post_stop = [this, name] { events.push_back(name); }});
  };
  const auto actor = system.spawn(supervised(holding("first")));

  go(actor, holding("replaced"));
  go(actor, holding("removed"));
  system.run();
  CHECK(events == Events{"replaced"});
  fail(actor);
  CHECK(events == Events{"replaced", "removed"});
  system.stop(actor);
  system.run();

  CHECK(events == Events{"replaced", "removed", "first"});
}

TEST_CASE_FIXTURE(Stage, "runtime/messaging/stashed_results: a dropped message leaves the count") {
  const auto actor = system.spawn(obedient());
  is_stashing = true;
  run(actor, [](Context& ctx) { ctx.timers().every("beat", Tick{}, 1s); });
  actor.tell(Tick{});
  system.advance(3500ms);

  run(actor, [](Context& ctx) {
    CHECK(ctx.stashed() == 4);
    CHECK(ctx.timers().cancel("beat"));
    CHECK(ctx.stashed() == 1);
  });
}

TEST_CASE_FIXTURE(Stage, "runtime/messaging/stashed_results: the next one replaces a dropped one") {
  const auto actor = system.spawn(obedient());
  is_stashing = true;
  run(actor, [](Context& ctx) { ctx.timers().once("deadline", Tick{}, 1s); });
  system.advance(2s);
  actor.tell(Tick{});
  system.run();
  is_stashing = false;

  run(actor, [](Context& ctx) {
    ctx.unstash(1);
    ctx.timers().cancel("deadline");
  });

  CHECK(events == Events{"tick"});
}

TEST_CASE_FIXTURE(Stage, "runtime/messaging/stashed_results: setting a timer again drops none") {
  const auto actor = system.spawn(obedient());
  is_stashing = true;
  for (int round = 0; round < 2; ++round) {
    run(actor, [](Context& ctx) { ctx.timers().once("poll", Tick{}, 1s); });
    system.advance(2s);
  }
  is_stashing = false;

  run(actor, [](Context& ctx) { ctx.unstash_all(); });

  CHECK(events == Events{"tick", "tick"});
}

TEST_CASE_FIXTURE(Stage,
                  "runtime/messaging/stashed_results: a handler keeps the one it has taken") {
  const auto pausing = behaviors::state<Machine>([this](Context& ctx) {
    ctx.timers().every("beat", Tick{}, 1s);
    return behaviors::receive<Machine>(
        [this, &ctx](Tick m) {
          ctx.stash(m);
          ctx.timers().cancel("beat");
          return obedient();
        },
        behaviors::ignore<Do>);
  });
  const auto actor = system.spawn(pausing);
  system.advance(5s);

  run(actor, [](Context& ctx) { ctx.unstash_all(); });

  CHECK(events == Events{"tick"});
}

TEST_CASE_FIXTURE(Stage, "runtime/messaging/stashed_results: the origin outlasts a suspension") {
  const auto actor = system.spawn(behaviors::receive<Machine>(
      [](Context& ctx, Tick m) -> casty::task<Behavior> {
        co_await ctx.sleep(1s);
        ctx.stash(m);
        co_return behaviors::same;
      },
      [](Context& ctx, const Do& m) { return m.action(ctx); }));
  run(actor, [](Context& ctx) { ctx.timers().once("deadline", Tick{}, 1s); });
  system.advance(5s);
  actor.tell(Tick{});
  system.advance(5s);

  run(actor, [](Context& ctx) {
    CHECK(ctx.timers().cancel("deadline"));
    CHECK(ctx.stashed() == 1);
  });
}

TEST_CASE_FIXTURE(Stage, "runtime/context: each handler and hook gets a context that lasts") {
  std::vector<Context*> kept;
  const auto keep = [&kept](Context& ctx) { kept.push_back(&ctx); };
  const auto actor = system.spawn(behaviors::with_lifecycle(
      behaviors::receive<Machine>([keep](Context& ctx, Tick /*m*/) { keep(ctx); },
                                  [](Context& ctx, const Do& m) { return m.action(ctx); }),
      {.pre_start = keep}));
  actor.tell(Tick{});

  run(actor, [&](Context& /*ctx*/) {
    REQUIRE(kept.size() == 2);
    CHECK(kept[0]->self() == actor);
    CHECK(kept[1]->self() == actor);
  });
}

TEST_CASE_FIXTURE(Stage, "runtime/context: now is virtual, and a spawn needs no name for options") {
  const auto actor = system.spawn(obedient(), {.mailbox = {.capacity = 1}});
  system.advance(1h);

  run(actor, [this](Context& ctx) {
    CHECK(ctx.now() == system.now());
    ctx.spawn(obedient(), {});
    const auto child = ctx.spawn(obedient(), {.mailbox = {.capacity = 1}});
    child.tell(Tick{});
    child.tell(Tick{});
  });

  CHECK(events == Events{"tick"});
}

}  // namespace

}  // namespace states_test
