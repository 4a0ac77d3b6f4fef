// Destructors that use the context while their actor stops, restarts or changes its behavior.
#include <chrono>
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

namespace {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;
using casty::behavior;
using casty::testkit::test_system;

struct Ask {
  casty::reply_to<int> reply_to;
};
using Kept = std::vector<casty::reply_to<int>>;

behavior<Ask> silent() {
  return behaviors::with_state<Ask>(Kept{}, [](Kept& replies, const Ask& m) {
    replies.push_back(m.reply_to);
    return behaviors::same;
  });
}

struct World;

// Acts for its actor once, when it is destroyed.
class last_act {
 public:
  explicit last_act(World& world) noexcept : world_(&world) {}
  last_act(last_act&& other) noexcept : world_(std::exchange(other.world_, nullptr)) {}
  last_act& operator=(last_act&&) = delete;
  ~last_act();

 private:
  World* world_;
};

// The owner of the object whose destructor acts.
enum class place {
  state,
  replaced_state,
  layer,
  mailbox,
  stash,
  timer,
  mapper,
  mapper_of_future,
  coroutine,
};

struct Arm {
  place where;
};
struct Carry {
  last_act act;
};
struct Fail {};
struct Quit {};
struct Told {};
struct Late {};  // of what ends with an incarnation
struct Host : casty::protocol<Arm, Carry, Fail, Quit, Told, Late> {};
using Context = casty::actor_context<Host>;

struct World {
  std::function<void(Context&, World&)> act;
  Context* ctx = nullptr;
  std::optional<casty::actor_ref<Ask>> other;
  std::optional<casty::actor_ref<Ask>> gone;
  int acts = 0;
  int late = 0;
};

last_act::~last_act() {
  if (world_ != nullptr) {
    ++world_->acts;
    world_->act(*world_->ctx, *world_);
  }
}

using State = std::optional<last_act>;

behavior<Host> host(World& world);

casty::task<behavior<Host>> arm(Context& ctx, World& world, State& state, Arm m) {
  const auto nothing = [](const casty::result<int>&) { return Late{}; };
  switch (m.where) {
    case place::state:
      state.emplace(world);
      break;
    case place::replaced_state:
      state.emplace(world);
      co_return host(world);
    case place::layer:
      co_return behaviors::setup<Host>(
          [&world, act = std::make_shared<last_act>(world)](auto&) { return host(world); });
    case place::mailbox:
      ctx.self().tell(Carry{last_act(world)});
      break;
    case place::stash:
      ctx.stash(Carry{last_act(world)});
      break;
    case place::timer:
      ctx.timers().once("carried", Carry{last_act(world)}, 1h);
      break;
    case place::mapper:
      ctx.pipe_to_self(ctx.ask<Ask>(*world.other).within(1h),
                       [act = last_act(world), nothing](const casty::result<int>& reply) {
                         return nothing(reply);
                       });
      break;
    case place::mapper_of_future:
      ctx.pipe_to_self(ctx.system().ask<Ask>(*world.other).within(1h),
                       [act = last_act(world), nothing](const casty::result<int>& reply) {
                         return nothing(reply);
                       });
      break;
    case place::coroutine: {
      const last_act act(world);
      (void)co_await ctx.ask<Ask>(*world.other).within(1h);
      break;
    }
  }
  co_return behaviors::same;
}

behavior<Host> host(World& world) {
  return behaviors::with_state<Host>(
      State{}, [&world](Context& ctx, State& state, Arm m) { return arm(ctx, world, state, m); },
      [](State&, Carry) { return behaviors::same; },
      [](State&, Fail) -> casty::outcome { throw std::runtime_error("as asked"); },
      [](State&, Quit) { return behaviors::stopped; }, behaviors::ignore<Told>,
      [&world](State&, Late) {
        ++world.late;
        return behaviors::same;
      });
}

behavior<Host> supervised_host(World& world) {
  return behaviors::supervise(behaviors::setup<Host>([&world](Context& ctx) {
                                world.ctx = &ctx;
                                return host(world);
                              }),
                              casty::one_for_one_strategy{});
}

struct action {
  const char* name;
  std::function<void(Context&, World&)> act;
};

Late late(const casty::result<int>&) { return {}; }

const std::vector<action>& actions() {
  static const std::vector<action> known_actions{
      {"spawns", [](Context& ctx, World&) { ctx.spawn(silent()); }},
      {"spawns with a name", [](Context& ctx, World&) { ctx.spawn(silent(), "last"); }},
      {"spawns on a thread",
       [](Context& ctx, World&) {
         ctx.spawn(silent(), {}, {.dispatcher = casty::dispatcher::blocking});
       }},
      {"pipes an ask",
       [](Context& ctx, World& world) {
         ctx.pipe_to_self(ctx.ask<Ask>(*world.other).within(10s), late);
       }},
      {"pipes a failed ask",
       [](Context& ctx, World& world) { ctx.pipe_to_self(ctx.ask<Ask>(*world.gone), late); }},
      {"pipes a future",
       [](Context& ctx, World& world) {
         ctx.pipe_to_self(ctx.system().ask<Ask>(*world.other).within(10s), late);
       }},
      {"pipes a failed future",
       [](Context& ctx, World& world) {
         ctx.pipe_to_self(ctx.system().ask<Ask>(*world.gone), late);
       }},
      {"starts a timer", [](Context& ctx, World&) { ctx.timers().once("last", Late{}, 1s); }},
      {"sets a receive timeout", [](Context& ctx, World&) { ctx.set_receive_timeout(1s, Late{}); }},
      {"schedules a message to another",
       [](Context& ctx, World& world) {
         ctx.schedule("other", *world.other, Ask{casty::ignored}, 1s);
       }},
      {"watches", [](Context& ctx, World& world) { ctx.watch_with(*world.other, Told{}); }},
      {"stashes", [](Context& ctx, World&) { ctx.stash(Told{}); }},
      {"tells itself", [](Context& ctx, World&) { ctx.self().tell(Told{}); }},
      {"tells another", [](Context&, World& world) { world.other->tell(Ask{casty::ignored}); }},
      {"stops itself", [](Context& ctx, World&) { ctx.stop(ctx.self()); }},
      {"stops another", [](Context& ctx, World& world) { ctx.stop(*world.other); }},
      {"subscribes",
       [](Context& ctx, World&) { ctx.system().event_stream().subscribe<Told>(ctx.self()); }},
      {"does all at once", [](Context& ctx, World& world) {
         for (const action& each : actions()) {
           if (&each != &actions().back()) {
             each.act(ctx, world);
           }
         }
       }}};
  return known_actions;
}

constexpr place places[] = {
    place::state,    place::replaced_state, place::layer,  place::mailbox,
    place::stash,    place::timer,          place::mapper, place::mapper_of_future,
    place::coroutine};

void check_all_accounted_for(test_system& system) {
  REQUIRE(system.drain());
  const auto counts = system.counts();
  CHECK(counts.waiting == 0);
  CHECK(counts.sent == counts.handled + counts.dead);
}

// Sends `last` to an actor in which an object at each place will act, and stops all.
template <class Last, class Check>
void act_everywhere(const Check& check) {
  for (const place where : places) {
    for (const action& each : actions()) {
      CAPTURE(static_cast<int>(where));
      CAPTURE(std::string(each.name));
      for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        CAPTURE(seed);
        World world;
        test_system system(seed, {.name = "last", .log = casty::log_level::off});
        world.act = each.act;
        world.other = system.spawn(silent());
        world.gone = system.spawn(silent());
        system.stop(*world.gone);
        const auto hosts = system.spawn(supervised_host(world));
        system.run();
        hosts.tell(Arm{where});
        hosts.tell(Last{});
        system.run();
        check(system, world, where);
        system.stop(hosts);
        system.stop(*world.other);
        check_all_accounted_for(system);
        CHECK(world.acts > 0);
        CHECK(system.living_actors().empty());
      }
    }
  }
}

TEST_CASE("runtime/actor/lifecycle: destructors can use the context while their actor stops") {
  act_everywhere<Quit>([](test_system& system, const World& world, place) {
    system.advance(1min);
    CHECK(world.late == 0);
  });
}

TEST_CASE(
    "runtime/actor/lifecycle: timers and asks that destructors start during a restart end with the "
    "old incarnation") {
  act_everywhere<Fail>([](test_system& system, const World& world, place where) {
    system.advance(1min);
    // The next incarnation takes these messages, and so does what their destructors do.
    if (where != place::mailbox && where != place::stash && where != place::replaced_state) {
      CHECK(world.late == 0);
    }
  });
}

struct Begin {};
struct Plain : casty::protocol<Begin, Quit, Late> {};

struct plain_act {
  plain_act(const casty::actor_context<Plain>& context, casty::actor_ref<Ask> stopped)
      : ctx(context), gone(stopped) {}
  plain_act(plain_act&& other) noexcept
      : ctx(other.ctx), gone(other.gone), acts(std::exchange(other.acts, false)) {}
  plain_act& operator=(plain_act&&) = delete;
  ~plain_act() {
    if (acts) {
      ctx.spawn(silent());
      ctx.timers().once("last", Late{}, 1s);
      ctx.pipe_to_self(ctx.ask<Ask>(gone), late);
    }
  }
  casty::actor_context<Plain> ctx;
  casty::actor_ref<Ask> gone;
  bool acts = true;
};

// Its stop takes the short way: it has no children, name, watchers or layers until then.
TEST_CASE("runtime/actor/lifecycle: a destructor can use the context while a plain actor stops") {
  test_system system;
  const auto gone = system.spawn(silent());
  system.stop(gone);
  const auto plain = system.spawn(behaviors::receive<Plain>(
      [gone](casty::actor_context<Plain>& ctx, Begin) -> behavior<Plain> {
        return behaviors::receive<Plain>(
            [act = plain_act(ctx, gone)](Begin) { return behaviors::same; },
            [](Quit) { return behaviors::stopped; }, behaviors::ignore<Late>);
      },
      [](Quit) { return behaviors::stopped; }, behaviors::ignore<Late>));
  plain.tell(Begin{});
  plain.tell(Quit{});
  system.run();
  system.advance(2s);
  check_all_accounted_for(system);
  CHECK(system.living_actors().empty());
}

}  // namespace
