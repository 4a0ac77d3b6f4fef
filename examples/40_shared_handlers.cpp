// A state machine whose states share handlers: a coffee machine that heats, serves and runs dry.
#include <chrono>
#include <exception>
#include <iostream>
#include <string>

#include "casty/actor.hpp"
#include "casty/core/joined.hpp"

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;

// part: the protocol
struct Espresso {
  static constexpr int water_ml = 30;
  casty::reply_to<bool> reply_to;
};
struct Lungo {
  static constexpr int water_ml = 110;
  casty::reply_to<bool> reply_to;
};
struct Rinse {};
struct Orders : casty::protocol<Espresso, Lungo, Rinse> {};

struct Heated {};
struct Refill {};
struct ResetCounter {};
struct GetStatus {
  casty::reply_to<std::string> reply_to;
};
struct Machine : casty::joined<Orders, Heated, Refill, ResetCounter, GetStatus> {};
// end of part

constexpr int tank_ml = 150;

struct Meters {
  int water_ml = tank_ml;
  int cups = 0;
};

casty::behavior<Machine> heating(Meters start);
casty::behavior<Machine> ready(Meters start);
casty::behavior<Machine> dry(Meters start);

// part: a group
auto in_every_state(const char* name) {
  return behaviors::handlers(
      [](Meters& meters, ResetCounter) { meters.cups = 0; },
      [name](const Meters& meters, const GetStatus&) {
        return std::string(name) + ", cups: " + std::to_string(meters.cups);
      },
      [](const Meters& meters, Refill) { return heating({tank_ml, meters.cups}); });
}
// end of part

// part: a state that postpones orders
casty::behavior<Machine> heating(Meters start) {
  return behaviors::setup<Machine>([start](casty::actor_context<Machine>& ctx) {
    ctx.timers().once("boiler", Heated{}, 10ms);
    const auto finish = [&ctx](const Meters& meters, Heated) {
      ctx.unstash_all();
      return ready(meters);
    };
    return behaviors::with_state<Machine>(start, in_every_state("heating"),
                                          behaviors::stash<Orders>, finish);
  });
}
// end of part

// part: one handler for several messages
using Drinks = casty::without<Orders, Rinse>;

casty::behavior<Machine> ready(Meters start) {
  return behaviors::with_state<Machine>(
      start, in_every_state("ready"), behaviors::ignore<Heated>,
      [](Rinse) { std::cout << "rinsing\n"; },
      behaviors::each<Drinks>([](const Meters& meters, const auto& drink) {
        const int left_ml = meters.water_ml - drink.water_ml;
        drink.reply_to.tell(left_ml >= 0);
        return left_ml >= 0 ? ready({left_ml, meters.cups + 1}) : dry(meters);
      }));
}

casty::behavior<Machine> dry(Meters start) {
  return behaviors::with_state<Machine>(start, in_every_state("dry"), behaviors::ignore<Heated>,
                                        behaviors::stash<Rinse>,
                                        behaviors::each<Drinks>([](const auto&) { return false; }));
}
// end of part

void report(const char* drink, bool is_served) {
  std::cout << drink << (is_served ? ": served\n" : ": refused\n");
}

int main() try {
  casty::actor_system system;
  const auto machine = system.spawn(heating({}));

  report("lungo", system.ask<Lungo>(machine).get());  // waits in the stash for the boiler
  report("lungo", system.ask<Lungo>(machine).get());
  machine.tell(Rinse{});
  report("espresso", system.ask<Espresso>(machine).get());
  std::cout << system.ask<GetStatus>(machine).get() << '\n';

  machine.tell(Refill{});
  report("espresso", system.ask<Espresso>(machine).get());
  machine.tell(ResetCounter{});
  std::cout << system.ask<GetStatus>(machine).get() << '\n';
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
// lungo: served
// lungo: refused
// espresso: refused
// dry, cups: 1
// rinsing
// espresso: served
// ready, cups: 0
