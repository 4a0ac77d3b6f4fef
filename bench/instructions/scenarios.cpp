// The work whose instructions `count` measures: scenarios ping-pong|ask|spawn COUNT.
//
// It also compiles with a release that has no observer.
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>

#include "casty/actor.hpp"
#if __has_include("casty/observe.hpp")
#include "casty/observe.hpp"
#endif

namespace {

namespace behaviors = casty::behaviors;

struct Run {
  std::int64_t count;
  casty::reply_to<bool> reply_to;
};
struct Player;
struct Ball {
  casty::actor_ref<Player> from;
  std::int64_t left;
};
struct Get {
  casty::reply_to<std::int64_t> reply_to;
};
struct Quit {};
struct Player : casty::protocol<Ball, Get, Quit> {};
using handling = casty::task<casty::behavior<Run>>;

casty::behavior<Player> player() {
  return behaviors::receive<Player>(
      [](casty::actor_context<Player>& ctx, const Ball& m) {
        if (m.left != 0) {
          m.from.tell(Ball{ctx.self(), m.left - 1});
        }
        return behaviors::same;
      },
      [](const Get& m) {
        m.reply_to.tell(1);
        return behaviors::same;
      },
      [](Quit) { return behaviors::stopped; });
}

casty::behavior<Run> runner(const std::string& scenario) {
  return behaviors::receive<Run>(
      [scenario](casty::actor_context<Run>& ctx, const Run& m) -> handling {
        const auto first = ctx.spawn(player());
        if (scenario == "ping-pong") {
          first.tell(Ball{ctx.spawn(player()), m.count});
        }
        const std::int64_t asks = scenario == "ask" ? m.count : 0;
        for (std::int64_t done = 0; done < asks;) {
          done += co_await ctx.ask<Get>(first);
        }
        // Each child is spawned, handles one message, and stops.
        const std::int64_t children = scenario == "spawn" ? m.count : 0;
        for (std::int64_t done = 0; done < children; done += 100) {
          for (int each = 0; each < 100; ++each) {
            ctx.spawn(player()).tell(Quit{});
          }
          (void)co_await ctx.ask<Get>(first);
        }
        m.reply_to.tell(true);
        co_return behaviors::same;
      });
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    if (argument_count != 3) {
      std::fputs("usage: scenarios ping-pong|ask|spawn COUNT\n", stderr);
      return 2;
    }
    const std::int64_t count = std::stoll(arguments[2]);
    casty::actor_system system({.name = "counted", .workers = 1});
#if __has_include("casty/observe.hpp")
    const casty::observer observer(system);
#endif
    const auto hour = casty::duration::seconds(3600);
    (void)system.ask<Run>(system.spawn(runner(arguments[1])), count).within(hour).get();
    return system.drain(hour) && system.counts().handled >= static_cast<std::uint64_t>(count) ? 0
                                                                                              : 1;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
