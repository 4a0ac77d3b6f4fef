// Messages of timers to mailboxes that are full.
#include "casty/runtime/timers.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/routers.hpp"
#include "support/seeds.hpp"

namespace {

using namespace std::chrono_literals;

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::overflow;
using support::under_seeds;

struct Ask {
  casty::reply_to<int> reply_to;
};
struct Hold {};
struct Note {
  std::string text;
};
struct Held : casty::protocol<Hold, Note> {};

struct World {
  std::vector<std::string> notes;
  std::optional<casty::reply_to<int>> holds;
};
using Notes = std::vector<std::string>;

casty::spawn_options one_message(overflow policy) {
  return {.mailbox = {.capacity = 1, .overflow = policy}};
}

// Takes no message between a `Hold` and `let_go`.
template <class System>
behavior<Held> held(System& system, World& world) {
  const auto keeper = system.spawn(behaviors::receive<Ask>([&world](const Ask& m) {
    world.holds = m.reply_to;
    return behaviors::same;
  }));
  return behaviors::receive<Held>(
      [keeper](casty::actor_context<Held>& ctx, Hold) -> casty::task<behavior<Held>> {
        (void)co_await ctx.ask<Ask>(keeper).within(1h);
        co_return behaviors::same;
      },
      [&world](const Note& m) {
        world.notes.push_back(m.text);
        return behaviors::same;
      });
}

void let_go(World& world) { std::exchange(world.holds, std::nullopt)->tell(0); }

struct Later {
  casty::actor_ref<Held> to;
};

// Has a timer of its own for another actor.
behavior<Later> scheduler() {
  return behaviors::receive<Later>([](auto& ctx, const Later& m) {
    ctx.schedule("later", m.to, Note{"actor's"}, 5ms);
    return behaviors::same;
  });
}

TEST_CASE(
    "runtime/actor/timers: a full mailbox takes the messages of timers, and does not count them") {
  for (const unsigned workers : {1U, 3U}) {
    under_seeds<World>(
        [](auto& system, World& world) {
          for (const auto policy :
               {overflow::drop_new, overflow::drop_oldest, overflow::backpressure}) {
            world.notes.clear();
            const auto to = system.spawn(held(system, world), {}, one_message(policy));
            to.tell(Hold{});
            system.run();
            to.tell(Note{"first"});
            system.run();

            system.spawn(scheduler()).tell(Later{to});
            system.tick("tick", to, Note{"tick"}, 10ms);
            system.advance(25ms);
            system.cancel_schedule("tick");
            const auto counts_before = system.counts();
            CHECK(to.try_tell(Note{"last"}) == (policy != overflow::backpressure));
            system.run();
            const auto dead = system.counts().dead - counts_before.dead;
            CHECK(dead == (policy == overflow::backpressure ? 0 : 1));
            let_go(world);
            system.run();

            CHECK(world.notes == (policy == overflow::drop_oldest
                                      ? Notes{"actor's", "tick", "tick", "last"}
                                      : Notes{"first", "actor's", "tick", "tick"}));
          }
          CHECK(system.counts().dead_of(casty::dead_letter_reason::overflow) == 2);
        },
        workers);
  }
}

TEST_CASE("runtime/actor/timers: a router passes the message of a timer on to a full mailbox") {
  under_seeds<World>([](auto& system, World& world) {
    for (const auto policy : {overflow::drop_new, overflow::backpressure}) {
      world.notes.clear();
      const auto pool =
          system.spawn(behaviors::pool(1, held(system, world), {.routees = one_message(policy)}));
      pool.tell(Hold{});
      system.run();
      pool.tell(Note{"first"});
      system.schedule("timer", pool, Note{"timer's"}, 10ms);
      system.advance(10ms);
      let_go(world);
      system.run();

      CHECK(world.notes == Notes{"first", "timer's"});
    }
  });
}

}  // namespace
