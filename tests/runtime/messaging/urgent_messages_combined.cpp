// Urgent messages together with local workers, keyed pipes, asks of many actors, and traces.
#include "runtime/messaging/urgent_messages.hpp"

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/ask_many.hpp"
#include "casty/runtime/local_worker.hpp"
#include "casty/runtime/trace.hpp"
#include "support/recording_machine.hpp"

namespace urgent_combinations_test {

using namespace recording_machine;
using namespace std::chrono_literals;

struct LocalMachine {
  Numbers seen;
  casty::actor_system system{{.workers = 1, .log = casty::log_level::off}};
  casty::local_worker gui{system};
  casty::actor_ref<Machine> ref = system.spawn(machine(seen), {}, {.on = &gui});
};

TEST_CASE_FIXTURE(LocalMachine, "runtime/local_worker: an urgent message interrupts a turn") {
  ref.tell(Act{[&](Context& /*ctx*/) { std::thread([&] { ref.tell(Halt{-1}); }).join(); }});
  send_jobs(ref, 1000);

  CHECK_FALSE(gui.run_for(1h));

  CHECK(seen == then_jobs({-1}, 1000));
}

TEST_CASE_FIXTURE(LocalMachine, "runtime/local_worker: the budget limits urgent messages") {
  send_jobs(ref, 2);
  ref.tell(Halt{-1});
  ref.tell(Halt{-2});

  CHECK(gui.run_for(0s));
  CHECK(seen == Numbers{-1});
  CHECK_FALSE(gui.run_for(1h));
  CHECK(seen == then_jobs({-1, -2}, 2));
}

TEST_CASE_FIXTURE(LocalMachine, "runtime/local_worker: its thread can wait for an urgent ask_all") {
  const auto shared =
      system.spawn(casty::behaviors::receive<Count>([](const Count&) { return 7; }));
  send_jobs(ref, 1000);

  const auto counts = system.ask_all<Count>({ref, shared, ref}).within(1h).get();

  CHECK(Numbers{*counts.at(0), *counts.at(1), *counts.at(2)} == Numbers{0, 7, 0});
  CHECK(system.ask_any<Count>({ref}).within(1h).wait().has_value());
}

TEST_CASE_FIXTURE(LocalMachine, "runtime/local_worker: an ask_all on its thread times out") {
  ref.tell(Hold{1h, {}});
  gui.run_for(1h);

  const auto counts = system.ask_all<Count>({ref}).within(1ms).get();

  CHECK(counts.at(0).error() == casty::errc::timeout);
}

TEST_CASE("runtime/messaging/urgent_messages: keyed pipes overtake, unless they are cancelled") {
  for (const bool uses_futures : {false, true}) {
    bench run({.capacity = 3});
    const auto other = run.system.spawn(machine(run.seen));
    const auto pipe = [&](Context& ctx, const char* key, int number) {
      const auto mapper = [=](const auto& /*counts*/) { return Halt{number}; };
      uses_futures ? ctx.pipe_to_self(key, run.system.ask_all<Count>({other}), mapper)
                   : ctx.pipe_to_self(key, ctx.ask_all<Count>({other}), mapper);
    };
    other.tell(Hold{1ms, [](Context& /*ctx*/) {}});
    run.system.run();

    run.ref.tell(Act{[&](Context& ctx) {
      pipe(ctx, "cancelled", -9);
      pipe(ctx, "replaced", -9);
      pipe(ctx, "replaced", -1);
    }});
    run.ref.tell(Hold{1s, [](Context& ctx) { CHECK(ctx.cancel_pipe("cancelled")); }});
    run.system.run();
    send_jobs(run.ref, 3);

    CHECK(run.finish() == then_jobs({-1}, 3));
  }
}

TEST_CASE("runtime/messaging/urgent_messages: they keep their trace, also through the stash") {
  std::vector<std::string> spans;
  bench run({.capacity = 3});
  casty::set_tracing(run.system,
                     {.spans_to = [&](const casty::span& each) { spans.emplace_back(each.name); }});
  run.hold();
  {
    const casty::trace_scope traced("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
    run.ref.tell(Act{[](Context& ctx) {
      ctx.stash(Halt{-2});
      ctx.unstash(1);
    }});
    run.ref.tell(Halt{-1});
  }
  run.ref.tell(Job{1});

  CHECK(run.finish() == Numbers{-1, -2, 1});
  CHECK(spans == std::vector<std::string>{"Halt", "Act", "Halt"});
}

}  // namespace urgent_combinations_test
