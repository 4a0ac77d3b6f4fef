#include "casty/runtime/events.hpp"

#include <atomic>
#include <cstdint>
#include <optional>
#include <semaphore>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/probe.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::testkit::probe;
using casty::testkit::test_system;
using support::under_seeds;

struct Stop {};
using Seen = std::vector<std::string>;

casty::behavior<Stop> stopping() {
  return behaviors::receive<Stop>([](Stop) { return behaviors::stopped; });
}

TEST_CASE("runtime/events: starts and stops are published in order, until unsubscribe") {
  under_seeds<Seen>([](auto& system, Seen& seen) {
    auto events = system.event_stream();
    events.subscribe([&seen](const casty::actor_started& event) noexcept {
      seen.push_back("+" + std::string(event.ref.path().name()));
    });
    const auto ends = events.subscribe([&seen](casty::actor_stopped event) {
      seen.push_back("-" + std::string(event.ref.path().name()));
    });
    const auto actor = system.spawn(stopping(), "one");
    actor.tell(Stop{});
    system.drain();
    CHECK(seen == Seen{"+one", "-one"});

    events.unsubscribe(ends);
    events.unsubscribe(ends);
    system.spawn(stopping(), "two").tell(Stop{});
    system.drain();
    CHECK(seen == Seen{"+one", "-one", "+two"});
  });
}

TEST_CASE("runtime/events: an actor whose protocol accepts an event receives it as a message") {
  under_seeds<int>([](auto& system, int&) {
    probe<casty::actor_stopped> listener(system);
    system.event_stream().template subscribe<casty::actor_stopped>(listener.ref());
    system.spawn(stopping(), "one").tell(Stop{});
    CHECK(listener.expect<casty::actor_stopped>().ref.path().view() == "/user/one");
  });
}

struct Fail {};
struct Odd {};
struct Restart {};
struct Worker : casty::protocol<Stop, Fail, Odd, Restart> {};

casty::behavior<Worker> worker() {
  return behaviors::receive<Worker>(
      [](Stop) { return behaviors::stopped; },
      [](Fail) -> casty::outcome { throw std::runtime_error("as asked"); },
      [](Odd) { return behaviors::unhandled; }, [](Restart) { return behaviors::restart; });
}

// Notes each event of the runtime; `prefix` tells two listeners apart.
void listen(casty::event_stream events, Seen& seen, const std::string& prefix) {
  events.subscribe([&seen, prefix](const casty::actor_started& event) {
    seen.push_back(prefix + "started " + std::string(event.ref.path().name()));
  });
  events.subscribe([&seen, prefix](const casty::actor_restarted& event) {
    seen.push_back(prefix + (event.failure ? "restarted " : "restarted on request ") +
                   std::string(event.ref.path().name()));
  });
  events.subscribe([&seen, prefix](const casty::actor_stopped& event) {
    seen.push_back(prefix + "stopped " + std::string(event.ref.path().name()));
  });
  events.subscribe([&seen, prefix](const casty::unhandled_message& event) {
    seen.push_back(prefix + "unhandled " + std::string(event.message) + " " +
                   std::string(event.actor.path().name()));
  });
  events.subscribe([&seen, prefix](const casty::dead_letter& event) {
    seen.push_back(prefix + "dead " + std::string(event.message) + " " +
                   std::string(to_string(event.reason)));
  });
}

const Seen whole_life{"started one",      "unhandled Odd one",     "dead Odd unhandled",
                      "dead Fail failed", "restarted one",         "restarted on request one",
                      "stopped one",      "dead Odd no_such_actor"};

template <class System>
void live(System& system) {
  const auto actor =
      system.spawn(behaviors::supervise(worker(), casty::one_for_one_strategy{}), "one");
  actor.tell(Odd{});
  actor.tell(Fail{});
  actor.tell(Restart{});
  actor.tell(Stop{});
  system.run();
  actor.tell(Odd{});
  system.run();
}

TEST_CASE("runtime/events: each event of an actor's life is published once and in order") {
  under_seeds<Seen>([](auto& system, Seen& seen) {
    listen(system.event_stream(), seen, "");
    live(system);
    CHECK(seen == whole_life);
  });
}

// Subscribes a callback that throws what it likes, to every event.
template <class... Events>
void throw_at(casty::event_stream events, int& calls) {
  (events.subscribe([&calls](const Events&) {
    if (++calls % 2 == 0) {
      throw std::runtime_error("a subscriber");
    }
    throw 7;
  }),
   ...);
}

TEST_CASE("runtime/events: a subscriber that throws does not affect actors and other subscribers") {
  under_seeds<Seen>([](auto& system, Seen& seen) {
    int calls = 0;
    const auto all_throw = [&] {
      throw_at<casty::actor_started, casty::actor_restarted, casty::actor_stopped,
               casty::unhandled_message, casty::dead_letter, int>(system.event_stream(), calls);
    };
    all_throw();
    listen(system.event_stream(), seen, "");
    all_throw();
    live(system);
    CHECK(seen == whole_life);
    CHECK(calls == 2 * static_cast<int>(whole_life.size()));
    CHECK_NOTHROW(system.event_stream().publish(5));
    CHECK(calls == 2 * static_cast<int>(whole_life.size()) + 2);
  });
}

TEST_CASE("runtime/events: a subscriber can subscribe and unsubscribe while it is called") {
  under_seeds<Seen>([](auto& system, Seen& seen) {
    auto events = system.event_stream();
    std::uint64_t other = 0;
    std::optional<std::uint64_t> self;
    self = events.subscribe([&, text = std::string("a text beyond the small string")](int event) {
      events.unsubscribe(*self);
      events.unsubscribe(other);
      events.subscribe([&seen](int later) { seen.push_back("later " + std::to_string(later)); });
      // The callback outlives its subscription until it returns.
      seen.push_back(text.substr(0, 6) + " " + std::to_string(event));
    });
    other =
        events.subscribe([&seen](int event) { seen.push_back("other " + std::to_string(event)); });
    events.publish(1);
    events.publish(2);
    // A subscriber that is removed during an event still receives it; a new subscriber does not.
    CHECK(seen == Seen{"a text 1", "other 1", "later 2"});
  });
}

TEST_CASE("runtime/events: an event for a full mailbox is a dead letter") {
  struct Heard {
    int stops = 0;
    int letters = 0;
  };
  under_seeds<Heard>([](auto& system, Heard& heard) {
    struct Listener : casty::protocol<casty::actor_stopped, casty::dead_letter> {};
    for (const auto policy :
         {casty::overflow::drop_new, casty::overflow::drop_oldest, casty::overflow::backpressure}) {
      heard = {};
      const auto counts_before = system.counts();
      const auto listener = system.spawn(behaviors::receive<Listener>(
                                             [&heard](const casty::actor_stopped&) {
                                               ++heard.stops;
                                               return behaviors::same;
                                             },
                                             [&heard](const casty::dead_letter&) {
                                               ++heard.letters;
                                               return behaviors::same;
                                             }),
                                         {}, {.mailbox = {.capacity = 2, .overflow = policy}});
      auto events = system.event_stream();
      const auto stops = events.template subscribe<casty::actor_stopped>(listener);
      const auto letters = events.template subscribe<casty::dead_letter>(listener);
      const casty::actor_stopped event{listener};
      for (int each = 0; each < 5; ++each) {
        events.publish(event);
      }
      system.run();
      events.unsubscribe(stops);
      events.unsubscribe(letters);

      CHECK(heard.stops + heard.letters == 2);
      const auto counts_after = system.counts();
      using reason = casty::dead_letter_reason;
      const auto lost =
          counts_after.dead_of(reason::overflow) - counts_before.dead_of(reason::overflow);
      CHECK(lost == counts_after.dead - counts_before.dead);
      CHECK(counts_after.sent - counts_before.sent == 2 + lost);
      CHECK(lost >= 3);
    }
  });
}

TEST_CASE("runtime/events: an unhandled event causes no endless chain of events") {
  under_seeds<int>([](auto& system, int& heard) {
    struct Listener : casty::protocol<casty::unhandled_message, casty::dead_letter, Odd> {};
    const auto listener = system.spawn(behaviors::receive<Listener>(
        [&heard](const casty::unhandled_message&) {
          return ++heard < 1000 ? behaviors::unhandled : behaviors::same;
        },
        [&heard](const casty::dead_letter&) {
          return ++heard < 1000 ? behaviors::unhandled : behaviors::same;
        },
        [](Odd) { return behaviors::unhandled; }));
    system.event_stream().template subscribe<casty::unhandled_message>(listener);
    system.event_stream().template subscribe<casty::dead_letter>(listener);
    listener.tell(Odd{});
    system.run();
    CHECK(heard == 2);
    CHECK(system.counts().dead_of(casty::dead_letter_reason::unhandled) == 3);
  });
}

TEST_CASE(
    "runtime/events: a subscriber that sends to a stopped actor causes no endless chain of "
    "events") {
  casty::testkit::test_system system;
  const auto gone = system.spawn(stopping());
  gone.tell(Stop{});
  system.run();
  int letters = 0;
  system.event_stream().subscribe([&](const casty::dead_letter&) {
    ++letters;
    gone.tell(Stop{});
  });
  gone.tell(Stop{});
  system.run();
  CHECK(letters == 8);
  system.expect_balanced();
}

struct Question {
  casty::reply_to<int> reply_to;
};
struct Respondent : casty::protocol<Question, Stop> {};

TEST_CASE("runtime/events: an actor does not receive the dead letters that it causes itself") {
  under_seeds<int>([](auto& system, int& letters) {
    const auto gone = system.spawn(behaviors::receive<Respondent>(
        behaviors::ignore<Question>, [](Stop) { return behaviors::stopped; }));
    gone.tell(Stop{});
    system.run();
    const auto listener = system.spawn(behaviors::receive<casty::dead_letter>(
        [&letters, gone](casty::actor_context<casty::dead_letter>& ctx,
                         casty::dead_letter) -> casty::task<casty::behavior<casty::dead_letter>> {
          if (++letters < 100) {
            gone.tell(Stop{});
            const auto reply = co_await ctx.ask<Question>(gone).outcome();
            CHECK(reply.error() == casty::errc::dead_target);
          }
          co_return behaviors::same;
        }));
    system.event_stream().template subscribe<casty::dead_letter>(listener);
    gone.tell(Stop{});
    system.run();

    CHECK(letters == 1);
  });
}

struct Tick {};
struct Tock {};
struct Subscriber : casty::protocol<Tick, Tock, Stop> {};

casty::behavior<Subscriber> subscriber(int& heard) {
  return behaviors::receive<Subscriber>(
      [&heard](Tick) {
        ++heard;
        return behaviors::same;
      },
      behaviors::ignore<Tock>, [](Stop) { return behaviors::stopped; });
}

TEST_CASE("runtime/events: the subscriptions of an actor end with it") {
  under_seeds<int>([](auto& system, int& heard) {
    auto events = system.event_stream();
    const auto mortal = system.spawn(subscriber(heard));
    const auto survivor = system.spawn(subscriber(heard));
    for (const auto& each : {mortal, survivor}) {
      events.template subscribe<Tick>(each);
      events.unsubscribe(events.template subscribe<Tick>(each));
      events.template subscribe<Tock>(each);
    }
    mortal.tell(Stop{});
    system.run();
    events.template subscribe<Tick>(mortal);  // too late
    system.run();
    events.publish(Tick{});
    events.publish(Tock{});
    system.run();

    CHECK(heard == 1);
    CHECK(system.counts().dead == 0);
  });
}

TEST_CASE("runtime/events: an actor can outlive the system to whose events it subscribed") {
  int heard = 0;
  casty::testkit::test_system system;
  const auto listener = system.spawn(subscriber(heard));
  {
    casty::testkit::test_system other;
    other.event_stream().subscribe<Tick>(listener);
    other.event_stream().publish(Tick{});
    system.run();
  }
  listener.tell(Stop{});
  system.run();

  CHECK(heard == 1);
  CHECK(system.counts().dead == 0);
}

constexpr int many = 100'000;

TEST_CASE("runtime/events: 100,000 actors that subscribe and stop leave nothing behind") {
  int heard = 0;
  casty::testkit::test_system system;
  for (int each = 0; each < many; ++each) {
    const auto listener = system.spawn(subscriber(heard));
    system.event_stream().subscribe<Tick>(listener);
    listener.tell(Stop{});
  }
  system.run();
  system.event_stream().publish(Tick{});
  system.run();

  CHECK(heard == 0);
  CHECK(system.counts().dead == 0);
}

TEST_CASE("runtime/events: 100,000 subscriptions receive only events of their type") {
  int ticks = 0;
  int tocks = 0;
  casty::testkit::test_system system;
  auto events = system.event_stream();
  std::vector<std::uint64_t> subscriptions;
  for (int each = 0; each < many; ++each) {
    subscriptions.push_back(events.subscribe([&ticks](Tick) { ++ticks; }));
  }
  events.subscribe([&tocks](Tock) { ++tocks; });
  for (int each = 0; each < many; ++each) {
    events.publish(Tock{});
  }
  events.publish(Tick{});
  for (const std::uint64_t each : subscriptions) {
    events.unsubscribe(each);
  }
  events.publish(Tick{});

  CHECK(ticks == many);
  CHECK(tocks == many);
}

TEST_CASE("runtime/events: actors on several workers subscribe while they stop") {
  int unused = 0;
  casty::actor_system system({.name = "listeners", .workers = 2, .log = casty::log_level::off});
  std::vector<std::thread> threads;
  for (int thread = 0; thread < 2; ++thread) {
    threads.emplace_back([&] {
      auto events = system.event_stream();
      for (int each = 0; each < 2'000; ++each) {
        const auto listener = system.spawn(subscriber(unused));
        events.subscribe<Tock>(listener);
        listener.tell(Stop{});
        events.unsubscribe(events.subscribe<Tick>(listener));
        events.subscribe<Tick>(listener);
      }
    });
  }
  for (std::thread& each : threads) {
    each.join();
  }
  REQUIRE(system.drain());
  system.event_stream().publish(Tick{});
  system.event_stream().publish(Tock{});
  REQUIRE(system.drain());

  CHECK(system.counts().dead == 0);
}

TEST_CASE("runtime/events: a scoped subscription ends with the scope of its last owner") {
  test_system system(1);
  auto events = system.event_stream();
  int ticks = 0;
  {
    std::optional<casty::scoped_subscription> subscription;
    {
      casty::scoped_subscription counting(events, events.subscribe([&ticks](Tick) { ++ticks; }));
      subscription.emplace(std::move(counting));
    }
    events.publish(Tick{});
  }
  events.publish(Tick{});

  CHECK(ticks == 1);
}

TEST_CASE("runtime/events: the end of a scoped subscription waits for a call on another thread") {
  casty::actor_system system({.name = "scoped", .workers = 1, .log = casty::log_level::off});
  auto events = system.event_stream();
  std::atomic<int> calls = 0;
  std::atomic<bool> has_returned = false;
  std::binary_semaphore entered(0);
  std::binary_semaphore may_return(0);
  std::optional<casty::scoped_subscription> subscription(std::in_place, events,
                                                         events.subscribe([&](Tick) {
                                                           if (calls.fetch_add(1) == 0) {
                                                             entered.release();
                                                             may_return.acquire();
                                                             has_returned = true;
                                                           }
                                                         }));
  std::thread publisher([&] { events.publish(Tick{}); });
  entered.acquire();
  // The first call returns after the end of the subscription has begun.
  std::thread observer([&] {
    for (int calls_seen = 0; calls_seen != calls;) {
      calls_seen = calls;
      events.publish(Tick{});
    }
    may_return.release();
  });

  subscription.reset();

  CHECK(has_returned);
  publisher.join();
  observer.join();
}

TEST_CASE("runtime/events: a callback can end its own scoped subscription") {
  test_system system(1);
  auto events = system.event_stream();
  int ticks = 0;
  std::optional<casty::scoped_subscription> subscription;
  subscription.emplace(events, events.subscribe([&](Tick) {
    ++ticks;
    subscription.reset();
  }));

  events.publish(Tick{});
  events.publish(Tick{});

  CHECK(ticks == 1);
}

TEST_CASE("runtime/events: a callback can be a pointer to a function") {
  struct Count {
    int* calls;
  };
  test_system system(1);
  int calls = 0;
  system.event_stream().subscribe(+[](const Count& event) noexcept { ++*event.calls; });

  system.event_stream().publish(Count{&calls});

  CHECK(calls == 1);
}

}  // namespace
