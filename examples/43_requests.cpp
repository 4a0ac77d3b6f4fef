// Requests in detail: an ask in a handler, a failed request, many targets, and a cancelled pipe.
#include <chrono>
#include <cstdio>
#include <exception>
#include <vector>

#include "casty/actor.hpp"
#include "casty/runtime/ask_many.hpp"

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;

namespace {

struct Measure {
  casty::reply_to<double> reply_to;
};
using Sensor = casty::actor_ref<Measure>;

casty::behavior<Measure> sensor(double degrees) {
  return behaviors::receive<Measure>([=](const Measure&) { return degrees; });
}

struct Check {
  Sensor sensor;
};

// part: asking
void check_in_thread(casty::actor_system& system, const Sensor& sensor) {
  const double first = system.ask<Measure>(sensor).get();  // throws if the ask fails
  const casty::result<double> second = system.ask<Measure>(sensor).within(2s).wait();
  std::printf("thread: %.1f, %.1f\n", first, second.value_or(0.0));
}

casty::task<void> check_in_actor(casty::actor_context<Check>& ctx, Check m) {
  const double degrees = co_await ctx.ask<Measure>(m.sensor);
  std::printf("actor: %.1f\n", degrees);
}
// end of part

struct Divide {
  double dividend;
  double divisor;
  casty::reply_to<double> reply_to;
};

// part: failing a request
casty::result<double> divide(const Divide& m) {
  if (m.divisor == 0) {
    return casty::error(casty::errc::bad_argument, "division by zero");
  }
  return m.dividend / m.divisor;
}
// end of part

// Passes on the reply of a sensor, or its error.
casty::behavior<Measure> relay(const Sensor& sensor) {
  return behaviors::receive<Measure>([=](casty::actor_context<Measure>& ctx, const Measure& m) {
    // part: passing a result on
    ctx.pipe_to_self(ctx.ask<Measure>(sensor),
                     [to = m.reply_to](const casty::result<double>& read) { to.tell(read); });
    return behaviors::same;  // the reply comes later
    // end of part
  });
}

// part: many targets
void survey(casty::actor_system& system, const std::vector<Sensor>& sensors) {
  const auto results = system.ask_all<Measure>(sensors).within(2s).get();
  for (const casty::result<double>& each : results) {
    std::printf("all: %s\n", each ? "replied" : "failed");
  }
  const double fastest = system.ask_any<Measure>(sensors).get();
  std::printf("any: %.1f\n", fastest);
}
// end of part

struct Cancel {};
struct Measured {
  double degrees;
};
struct Display : casty::protocol<Check, Cancel, Measured> {};

// part: a pipe with a key
casty::behavior<Display> display() {
  using Context = casty::actor_context<Display>;
  return behaviors::receive<Display>(
      [](Context& ctx, const Check& m) {
        ctx.pipe_to_self("reading", ctx.ask<Measure>(m.sensor),
                         [](const casty::result<double>& r) { return Measured{r.value_or(0.0)}; });
      },
      [](Context& ctx, Cancel) {
        const bool has_cancelled = ctx.cancel_pipe("reading");  // false if no pipe has this key
        std::puts(has_cancelled ? "cancelled" : "nothing to cancel");
      },
      [](Measured m) { std::printf("display: %.1f\n", m.degrees); });
}
// end of part

void run(casty::actor_system& system) {
  const Sensor hall = system.spawn(sensor(21.5));
  check_in_thread(system, hall);
  system.spawn(behaviors::receive<Check>(&check_in_actor)).tell(Check{hall});
  system.drain();

  const auto calculator = system.spawn(behaviors::receive<Divide>(&divide), "calculator");
  std::puts(system.ask<Divide>(calculator, 1.0, 0.0).wait().exception().what());

  const Sensor broken = system.spawn(sensor(0));
  system.stop(broken);
  system.drain();
  survey(system, {system.spawn(relay(hall)), system.spawn(relay(broken))});
  system.drain();

  // Both messages are in the mailbox before the reply, so Cancel comes first.
  const auto screen =
      system.spawn(behaviors::setup<Display>([=](casty::actor_context<Display>& ctx) {
        ctx.self().tell(Check{hall});
        ctx.self().tell(Cancel{});
        return display();
      }));
  system.drain();
  screen.tell(Check{hall});
  system.drain();
}

}  // namespace

int main() try {
  casty::actor_system system({.name = "sensors", .log = casty::log_level::off});
  run(system);
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
// thread: 21.5, 21.5
// actor: 21.5
// casty: bad_argument: Divide to /user/calculator*division by zero
// all: replied
// all: failed
// any: 21.5
// cancelled
// display: 21.5
