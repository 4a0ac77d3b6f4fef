// The work between two nodes whose instructions `count` measures: remote_scenarios tell|ask COUNT.
//
// The nodes use sockets on the loopback. 100 messages are in flight, so that few instructions wait.
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "casty/cluster.hpp"

struct Add {
  std::int64_t number;
  std::int32_t kind;
  std::string note;
};
struct Sum {
  std::int64_t value;
  std::int64_t count;
};
struct Get {
  std::int64_t number;
  casty::reply_to<Sum> reply_to;
};
struct Adder : casty::protocol<Add, Get> {};

namespace {

namespace behaviors = casty::behaviors;

constexpr std::int64_t in_flight = 100;

struct Run {
  casty::reply_to<std::int64_t> reply_to;
};

casty::behavior<Adder> adder() {
  return behaviors::with_state<Adder>(
      std::int64_t{0},
      [](std::int64_t& sum, const Add& m) {
        sum += m.number;
        return behaviors::same;
      },
      [](std::int64_t& sum, const Get& m) {
        m.reply_to.tell(Sum{sum += m.number, 1});
        return behaviors::same;
      });
}

casty::behavior<Run> runner(const casty::actor_ref<Adder>& to, bool asks, std::int64_t count) {
  return behaviors::receive<Run>(
      [=](casty::actor_context<Run>& ctx, const Run& m) -> casty::task<casty::behavior<Run>> {
        std::vector<casty::pending<Sum>> replies;
        Sum last = {};
        while (last.value < count) {
          for (std::int64_t each = 1; each < (asks ? in_flight : 10 * in_flight); ++each) {
            if (asks) {
              replies.push_back(ctx.ask<Get>(to, 1));
            } else {
              to.tell(Add{1, 2, "note"});
            }
          }
          replies.push_back(ctx.ask<Get>(to, 1));
          for (casty::pending<Sum>& each : replies) {
            last = co_await each;
          }
          replies.clear();
        }
        m.reply_to.tell(last.value);
        co_return behaviors::same;
      });
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    if (argument_count != 3) {
      std::fputs("usage: remote_scenarios tell|ask COUNT\n", stderr);
      return 2;
    }
    const std::int64_t count = std::stoll(arguments[2]);
    const casty::cluster_options options{.name = "counted", .workers = 1};
    casty::clustered_actor_system callee(options);
    casty::clustered_actor_system caller(options);
    callee.spawn(adder(), "adder");
    const auto hour = casty::duration::seconds(3600);
    const auto to = caller.lookup<Adder>("/user/adder", callee.address()).within(hour).get();
    const auto running = caller.spawn(runner(to, std::string(arguments[1]) == "ask", count));
    return caller.ask<Run>(running).within(hour).get() == count ? 0 : 1;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
