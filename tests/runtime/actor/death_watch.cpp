#include <atomic>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using support::under_seeds;

struct Quit {};
behavior<Quit> mortal() {
  return behaviors::receive<Quit>([](Quit) { return behaviors::stopped; });
}

struct Watch {
  casty::actor_ref<Quit> other;
};
struct WatchWith {
  casty::actor_ref<Quit> other;
  int number;
};
struct Unwatch {
  casty::actor_ref<Quit> other;
};
struct Gone {
  int number;
};
struct Watcher : casty::protocol<Watch, WatchWith, Unwatch, Gone, Quit, casty::terminated> {};
using Heard = std::vector<std::string>;

behavior<Watcher> watcher(Heard& heard) {
  return behaviors::receive<Watcher>(
      [](auto& ctx, const Watch& m) {
        ctx.watch(m.other);
        return behaviors::same;
      },
      [](auto& ctx, const WatchWith& m) {
        ctx.watch_with(m.other, Gone{m.number});
        return behaviors::same;
      },
      [](auto& ctx, const Unwatch& m) {
        ctx.unwatch(m.other);
        return behaviors::same;
      },
      [&heard](Gone m) {
        heard.push_back(std::to_string(m.number));
        return behaviors::same;
      },
      [](Quit) { return behaviors::stopped; },
      [&heard](const casty::terminated& m) {
        heard.emplace_back(m.ref.path().view());
        return behaviors::same;
      });
}

TEST_CASE("runtime/actor/death_watch: a watcher gets one terminated, with the path of the actor") {
  under_seeds<Heard>([](auto& system, Heard& heard) {
    const auto dying = system.spawn(mortal(), "dying");
    const auto eye = system.spawn(watcher(heard));
    eye.tell(Watch{dying});
    eye.tell(Watch{dying});
    system.drain();
    dying.tell(Quit{});
    system.drain();

    CHECK(heard == Heard{"/user/dying"});
  });
}

TEST_CASE("runtime/actor/death_watch: watching a stopped actor yields terminated at once") {
  under_seeds<Heard>([](auto& system, Heard& heard) {
    const auto dying = system.spawn(mortal(), "dying");
    system.stop(dying);
    system.drain();
    const auto eye = system.spawn(watcher(heard));
    eye.tell(WatchWith{dying, 7});
    eye.tell(WatchWith{dying, 8});
    system.drain();

    // The second watch comes when the first may have ended: then it is a watch of its own.
    CHECK((heard == Heard{"7"} || heard == Heard{"7", "8"}));
  });
}

TEST_CASE(
    "runtime/actor/death_watch: a watcher gets one terminated, however watch and stop interleave") {
  under_seeds<Heard>([](auto& system, Heard& heard) {
    const auto dying = system.spawn(mortal(), "dying");
    const auto eye = system.spawn(watcher(heard));
    eye.tell(Watch{dying});
    dying.tell(Quit{});
    system.drain();

    CHECK(heard.size() == 1);
  });
}

TEST_CASE("runtime/actor/death_watch: after an unwatch no terminated arrives") {
  under_seeds<Heard>([](auto& system, Heard& heard) {
    const auto dying = system.spawn(mortal(), "dying");
    const auto eye = system.spawn(watcher(heard));
    eye.tell(Watch{dying});
    eye.tell(Unwatch{dying});
    dying.tell(Quit{});
    system.drain();
    CHECK(heard.empty());

    eye.tell(WatchWith{dying, 3});
    system.drain();
    CHECK(heard == Heard{"3"});
  });
}

TEST_CASE("runtime/actor/death_watch: all watchers are notified, except those that have stopped") {
  under_seeds<Heard>([](auto& system, Heard& heard) {
    const auto dying = system.spawn(mortal());
    std::vector<casty::actor_ref<Watcher>> eyes;
    for (int each = 0; each < 20; ++each) {
      eyes.push_back(system.spawn(watcher(heard)));
      eyes.back().tell(WatchWith{dying, each});
    }
    system.drain();
    for (std::size_t each = 0; each < 10; ++each) {
      eyes[each].tell(Quit{});
    }
    system.drain();
    dying.tell(Quit{});
    system.drain();

    CHECK(heard.size() == 10);
  });
}

TEST_CASE("runtime/actor/death_watch: after unwatch and watch, the new message arrives") {
  under_seeds<Heard>([](auto& system, Heard& heard) {
    const auto dying = system.spawn(mortal(), "dying");
    const auto eye = system.spawn(watcher(heard));
    eye.tell(WatchWith{dying, 1});
    eye.tell(Unwatch{dying});
    eye.tell(WatchWith{dying, 2});
    eye.tell(Unwatch{dying});
    eye.tell(Watch{dying});
    system.drain();
    dying.tell(Quit{});
    system.drain();
    CHECK(heard == Heard{"/user/dying"});
  });
}

TEST_CASE(
    "runtime/actor/death_watch: a terminated without a handler is a dead letter of the watcher") {
  under_seeds<Heard>([](auto& system, Heard& heard) {
    struct Deaf : casty::protocol<Watch, casty::terminated> {};
    system.event_stream().subscribe([&heard](const casty::dead_letter& letter) {
      heard.emplace_back(letter.target.path().view());
    });
    const auto dying = system.spawn(mortal(), "dying");
    const auto deaf =
        system.spawn(behaviors::receive<Deaf>(
                         [](auto& ctx, const Watch& m) {
                           ctx.watch(m.other);
                           return behaviors::same;
                         },
                         [](const casty::terminated&) { return behaviors::unhandled; }),
                     "deaf");
    deaf.tell(Watch{dying});
    system.drain();
    dying.tell(Quit{});
    system.drain();
    CHECK(heard == Heard{"/user/deaf"});
  });
}

TEST_CASE(
    "runtime/actor/death_watch: the name of an actor is free when its watchers are notified") {
  struct Again : casty::protocol<Quit, casty::terminated> {};
  under_seeds<int>([](auto& system, int& spawned) {
    const auto phoenix = system.spawn(behaviors::receive<Again>(
        [&](auto& ctx, Quit) {
          const auto child = ctx.spawn(mortal(), "child");
          ++spawned;
          ctx.watch(child);
          child.tell(Quit{});
          return behaviors::same;
        },
        [&](auto& ctx, const casty::terminated&) {
          if (spawned < 5) {
            ctx.self().tell(Quit{});
          }
          return behaviors::same;
        }));
    phoenix.tell(Quit{});
    system.drain();
    CHECK(spawned == 5);
  });
}

constexpr int many = 100'000;

std::vector<casty::actor_ref<Watcher>> spawn_watchers(casty::testkit::test_system& system,
                                                      const casty::actor_ref<Quit>& target,
                                                      Heard& heard) {
  std::vector<casty::actor_ref<Watcher>> watchers;
  for (int each = 0; each < many; ++each) {
    watchers.push_back(system.spawn(watcher(heard)));
    watchers.back().tell(WatchWith{target, each});
  }
  system.run();
  return watchers;
}

TEST_CASE("runtime/actor/death_watch: 100,000 watchers that have stopped are not notified") {
  Heard heard;
  casty::testkit::test_system system;
  const auto target = system.spawn(mortal());
  const auto watchers = spawn_watchers(system, target, heard);

  for (const auto& each : watchers) {
    each.tell(Quit{});
  }
  system.run();

  target.tell(Quit{});
  system.run();
  CHECK(heard.empty());
}

TEST_CASE("runtime/actor/death_watch: of 100,000 watchers, all but one can unwatch") {
  Heard heard;
  casty::testkit::test_system system;
  const auto target = system.spawn(mortal());
  const auto watchers = spawn_watchers(system, target, heard);

  for (std::size_t each = 1; each < watchers.size(); ++each) {
    watchers[each].tell(Unwatch{target});
  }
  system.run();

  target.tell(Quit{});
  system.run();
  CHECK(heard == Heard{"0"});
}

TEST_CASE(
    "runtime/actor/death_watch: watchers are notified in the order in which they began to watch") {
  Heard heard;
  casty::actor_system system({.name = "order", .workers = 1, .log = casty::log_level::off});
  const auto target = system.spawn(mortal());
  std::vector<casty::actor_ref<Watcher>> watchers;
  for (int each = 0; each < 6; ++each) {
    watchers.push_back(system.spawn(watcher(heard)));
    watchers.back().tell(WatchWith{target, each});
  }
  REQUIRE(system.drain());
  for (const std::size_t each : {0, 3, 5}) {  // the first, one in the middle, the last
    watchers[each].tell(Unwatch{target});
  }
  watchers[0].tell(WatchWith{target, 6});
  REQUIRE(system.drain());

  target.tell(Quit{});
  REQUIRE(system.drain());

  CHECK(heard == Heard{"1", "2", "4", "6"});
}

struct Churn {};
struct Fickle : casty::protocol<Churn, Gone, Quit> {};

// Watches and unwatches; at the end it watches.
behavior<Fickle> fickle(casty::actor_ref<Quit> target, std::atomic<int>& notifications) {
  return behaviors::receive<Fickle>(
      [target](auto& ctx, Churn) {
        ctx.unwatch(target);
        ctx.watch_with(target, Gone{0});
        return behaviors::same;
      },
      [&notifications](Gone) {
        ++notifications;
        return behaviors::same;
      },
      [](Quit) { return behaviors::stopped; });
}

TEST_CASE(
    "runtime/actor/death_watch: watchers on several workers can unwatch, stop and be notified") {
  std::atomic<int> notifications{0};
  casty::actor_system system({.name = "churn", .workers = 3, .log = casty::log_level::off});
  constexpr int rounds = 100;
  constexpr int watchers = 12;
  for (int round = 0; round < rounds; ++round) {
    const auto target = system.spawn(mortal());
    std::vector<casty::actor_ref<Fickle>> refs;
    for (int each = 0; each < watchers; ++each) {
      refs.push_back(system.spawn(fickle(target, notifications)));
    }
    for (int turn = 0; turn < 5; ++turn) {
      for (const auto& each : refs) {
        each.tell(Churn{});
      }
    }
    for (int each = 0; each < watchers; each += 2) {
      refs[static_cast<std::size_t>(each)].tell(Quit{});
    }
    REQUIRE(system.drain());
    CHECK(notifications == round * watchers / 2);
    target.tell(Quit{});
    REQUIRE(system.drain());
  }

  CHECK(notifications == rounds * watchers / 2);
}

}  // namespace
