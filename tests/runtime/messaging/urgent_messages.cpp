// Urgent messages within one process.
#include "runtime/messaging/urgent_messages.hpp"

#include <algorithm>
#include <latch>
#include <numeric>
#include <optional>
#include <stdexcept>

#include <doctest/doctest.h>

#include "support/recording_machine.hpp"
#include "support/seeds.hpp"

namespace urgent_test {

using namespace recording_machine;
using casty::duration;
using casty::errc;
using casty::overflow;

struct Derived : Halt {};
struct Calmed : Halt {
  static constexpr bool casty_urgent = false;
};
static_assert(casty::detail::marked_urgent<Derived> && !casty::detail::marked_urgent<Calmed>);
static_assert(!casty::detail::marked_urgent<Job> && !casty::detail::marked_urgent<int>);

TEST_CASE("runtime/messaging/urgent_messages: each way of sending overtakes 1,000 jobs") {
  bench run;
  run.hold();
  send_jobs(run.ref, 1000);
  const casty::actor_ref<Halt> narrow = run.ref;
  run.system.event_stream().subscribe<Halt>(narrow);

  run.ref.tell<Halt>(-1);
  CHECK(run.ref.try_tell(Halt{-2}));
  run.ref.send<Halt>(-3).then([](errc /*failure*/) {});
  narrow.tell(Halt{-4});
  casty::reply_to<Halt>(run.ref).tell({-5});
  run.system.event_stream().publish(Halt{-6});
  auto count = run.system.ask<Count>(run.ref);
  run.system.run();
  CHECK(run.seen.empty());  // the handler is still suspended

  CHECK(run.finish() == then_jobs({-1, -2, -3, -4, -5, -6}, 1000));
  CHECK(count.get() == 6);
}

TEST_CASE("runtime/messaging/urgent_messages: a turn gives back the jobs that it has taken") {
  support::under_seeds<Numbers>([](auto& system, Numbers& seen) {
    const auto ref = system.spawn(machine(seen));

    ref.tell(Act{[is_callback = system.seed() % 2 == 0](Context& ctx) {
      std::optional<casty::detail::no_turn> callback;
      if (is_callback) {
        callback.emplace();
      }
      ctx.self().tell(Halt{-1});
      ctx.self().tell(Halt{-2});
    }});
    send_jobs(ref, 1000);
    system.run();

    CHECK(seen == then_jobs({-1, -2}, 1000));
  });
}

TEST_CASE("runtime/messaging/urgent_messages: only the running handler precedes another thread") {
  for (const bool has_waited : {false, true}) {
    Numbers seen;
    std::latch has_begun(1);
    std::latch is_sent(1);
    casty::actor_system system({.name = "urgent", .workers = 2, .log = casty::log_level::off});
    const auto ref = system.spawn(machine(seen));
    const auto block = [&](Context& /*ctx*/) {
      has_begun.count_down();
      is_sent.wait();
    };
    ref.tell(Act{[&](Context& /*ctx*/) {
      has_waited ? ref.tell(Hold{duration::nanoseconds(1), block}) : ref.tell(Act{block});
      send_jobs(ref, 1000);
    }});
    has_begun.wait();

    ref.tell(Halt{-1});
    is_sent.count_down();
    system.drain();

    CHECK(seen == then_jobs({-1}, 1000));
  }
}

TEST_CASE("runtime/messaging/urgent_messages: timers, watches and pipes overtake") {
  bench run;
  const auto other = run.system.spawn(machine(run.seen));
  std::optional<casty::reply_to<int>> done;
  run.ref.tell(Act{[&](Context& ctx) {
    ctx.watch_with(other, Halt{-1});
    ctx.pipe_to_self(ctx.await<int>([&](const casty::reply_to<int>& to) { done = to; }),
                     [](const casty::result<int>& /*reply*/) { return Halt{-2}; });
    ctx.schedule("halt", ctx.self(), Halt{-3}, duration::milliseconds(1));
  }});
  run.hold();
  send_jobs(run.ref, 10);

  run.system.stop(other);
  run.system.run();
  done.reset();

  CHECK(run.finish() == then_jobs({-1, -2, -3}, 10));
}

TEST_CASE("runtime/messaging/urgent_messages: a restart keeps them first, also after a mapper") {
  bench run;
  run.ref.tell(Act{[](Context& ctx) {
    ctx.stash(Job{1});
    ctx.stash(Halt{-1});
    ctx.pipe_to_self(
        ctx.await<int>([](const casty::reply_to<int>& to) { to.tell(1); }),
        [](const casty::result<int>& /*reply*/) -> Halt { throw std::runtime_error("mapper"); });
    ctx.self().tell(Halt{-2});
  }});
  run.ref.tell(Job{2});

  CHECK(run.finish() == Numbers{-1, -2, 1, 2});
}

TEST_CASE("runtime/messaging/urgent_messages: each class has its own capacity") {
  for (const overflow policy :
       {overflow::drop_new, overflow::drop_oldest, overflow::backpressure}) {
    bench run({.capacity = 2, .overflow = policy});
    for (int round = 0; round < 2; ++round) {
      run.hold();

      for (const int number : {1, 2, -1, -2, -3, 3}) {
        number < 0 ? run.ref.tell(Halt{number}) : run.ref.tell(Job{number});
      }

      CHECK(run.finish() ==
            (policy == overflow::drop_oldest ? Numbers{-2, -3, 2, 3} : Numbers{-1, -2, 1, 2}));
    }
    CHECK(run.lost == 4);
  }
}

TEST_CASE("runtime/messaging/urgent_messages: senders notice that their capacity is used up") {
  bench run({.capacity = 1, .overflow = overflow::throw_error});
  run.hold();
  run.ref.tell(Job{1});
  run.ref.send<Job>(2).then([](errc /*failure*/) {});
  CHECK(run.ref.try_tell(Halt{-1}));

  CHECK_FALSE(run.ref.try_tell(Halt{-9}));
  CHECK_THROWS_AS(run.ref.tell(Halt{-9}), casty::error);
  CHECK(run.system.ask<Count>(run.ref).wait().error() == errc::mailbox_full);
  run.ref.send<Halt>(-2).then([](errc /*failure*/) {});

  CHECK(run.finish() == Numbers{-1, -2, 1, 2});
}

TEST_CASE("runtime/messaging/urgent_messages: a stop makes them dead letters") {
  bench run({.capacity = 1, .overflow = overflow::backpressure});
  run.hold();
  auto count = run.system.ask<Count>(run.ref);
  run.system.run();
  errc blocked = errc::timeout;
  run.ref.send<Halt>(-1).then([&](errc failure) { blocked = failure; });

  run.system.stop(run.ref);

  CHECK(run.finish().empty());
  CHECK(count.wait().error() == errc::dead_target);
  CHECK(blocked == errc::dead_target);
  CHECK(run.system.ask<Count>(run.ref).wait().error() == errc::dead_target);
}

TEST_CASE("runtime/messaging/urgent_messages: a pool passes them to the front of a routee") {
  bench run;
  run.ref = run.system.spawn(casty::behaviors::pool(1, machine(run.seen)));
  run.hold();
  send_jobs(run.ref, 1000);
  run.system.run();

  run.ref.tell(Halt{-1});

  CHECK(run.finish() == then_jobs({-1}, 1000));
}

TEST_CASE("runtime/messaging/urgent_messages: each class keeps its order while actors migrate") {
  support::under_seeds<Numbers>(
      [](auto& system, Numbers& seen) {
        const auto receiver = system.spawn(machine(seen));
        const auto sender = system.spawn(machine(seen));

        for (int number = 1; number <= 30; ++number) {
          system.spawn(machine(seen)).tell(Act{[](Context& /*ctx*/) {}});
          sender.tell(Act{[=](Context& /*ctx*/) {
            receiver.tell(Halt{number - 31});
            receiver.tell(Job{number});
          }});
        }
        system.run();

        Numbers jobs = seen;
        std::erase_if(jobs, [](int number) { return number < 0; });
        std::erase_if(seen, [](int number) { return number >= 0; });
        Numbers halts(30);
        std::iota(halts.begin(), halts.end(), -30);
        CHECK(seen == halts);
        CHECK(jobs == then_jobs({}, 30));
      },
      3);
}

}  // namespace urgent_test
