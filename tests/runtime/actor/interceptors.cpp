#include <algorithm>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/seeds.hpp"
#include "support/worker.hpp"

namespace {

namespace behaviors = casty::behaviors;
using namespace support;
using casty::behavior;
using casty::directive;
using casty::one_for_one_strategy;
using casty::testkit::test_system;

one_for_one_strategy always(directive answer) {
  return {.decider = casty::decider([=](const std::exception_ptr&) { return answer; })};
}

// Becomes what its message holds.
struct Become {
  behavior<struct Chameleon> next;
};
struct Chameleon : casty::protocol<Become, Note, Fail, Again, Quit, Count> {};

behavior<Chameleon> chameleon(Log& log, int count = 0) {
  return behaviors::receive<Chameleon>(
      [](Become m) { return std::move(m.next); },
      [&log, count](const Note& m) {
        log.push_back(m.text);
        return chameleon(log, count + 1);
      },
      [](const Fail& m) -> casty::outcome { throw std::runtime_error(m.text); },
      [](Again) { return behaviors::restart; }, [](Quit) { return behaviors::stopped; },
      [count](const Count& m) {
        m.reply_to.tell(count);
        return behaviors::same;
      });
}

behavior<Chameleon> hooked(Log& log, const std::string& name, behavior<Chameleon> inner) {
  return behaviors::with_lifecycle(
      std::move(inner), {.pre_start = [=, &log] { log.push_back(name + " pre_start"); },
                         .post_stop = [=, &log] { log.push_back(name + " post_stop"); },
                         .pre_restart = [=, &log] { log.push_back(name + " pre_restart"); },
                         .post_restart = [=, &log] { log.push_back(name + " post_restart"); }});
}

behavior<Chameleon> made(Log& log, int count) {
  return behaviors::setup<Chameleon>([=, &log](auto&) {
    log.push_back("setup " + std::to_string(count));
    return chameleon(log, count);
  });
}

behavior<Chameleon> failing_setup() {
  return behaviors::setup<Chameleon>(
      [](auto&) -> behavior<Chameleon> { throw std::runtime_error("setup"); });
}

TEST_CASE("runtime/actor/interceptors: a handler can return any behavior") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto count_after = [&](behavior<Chameleon> next) {
      const auto actor = system.spawn(chameleon(log));
      actor.tell(Become{std::move(next)});
      return count_of(system, actor);
    };
    CHECK(count_after(chameleon(log, 1)) == 1);
    CHECK(count_after(made(log, 2)) == 2);
    CHECK(count_after(hooked(log, "a", chameleon(log, 3))) == 3);
    CHECK(count_after(behaviors::supervise(chameleon(log, 4), one_for_one_strategy{})) == 4);
    CHECK(count_after(
              behaviors::supervise(hooked(log, "b", made(log, 5)), one_for_one_strategy{})) == 5);
    CHECK(count_after(behaviors::setup<Chameleon>(
              [&log](auto&) { return hooked(log, "c", made(log, 6)); })) == 6);
    CHECK(count_after(behaviors::same) == 0);
    CHECK(count_after(behaviors::stopped) == -1);
    CHECK(count_after(behaviors::setup<Chameleon>(
              [](auto&) -> behavior<Chameleon> { return behaviors::stopped; })) == -1);
    CHECK(count_after(behaviors::setup<Chameleon>(
              [](auto&) -> behavior<Chameleon> { return behaviors::same; })) == -1);
  });
}

TEST_CASE(
    "runtime/actor/interceptors: interceptors returned by a handler are inside those of the "
    "spawn") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(hooked(log, "outer", chameleon(log)));
    actor.tell(Become{hooked(log, "inner", made(log, 1))});
    actor.tell(Again{});
    actor.tell(Quit{});
    system.drain();
    CHECK(told(log) ==
          "outer pre_start; inner pre_start; setup 1; inner pre_restart; outer pre_restart; "
          "setup 1; outer post_restart; inner post_restart; inner post_stop; outer post_stop");
  });
}

TEST_CASE(
    "runtime/actor/interceptors: interceptors returned by a handler replace those returned "
    "earlier") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(hooked(log, "outer", chameleon(log)));
    actor.tell(Become{hooked(log, "first", chameleon(log, 1))});
    actor.tell(Become{hooked(log, "second", chameleon(log, 2))});
    actor.tell(Quit{});
    system.drain();
    CHECK(told(log) ==
          "outer pre_start; first pre_start; second pre_start; first post_stop; "
          "second post_stop; outer post_stop");
  });
}

TEST_CASE("runtime/actor/interceptors: a behavior without interceptors keeps those around it") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(chameleon(log));
    actor.tell(Become{behaviors::supervise(chameleon(log, 1), one_for_one_strategy{})});
    actor.tell(Note{"x"});
    actor.tell(Become{behaviors::receive<Chameleon>(
        [](const Count& m) {
          m.reply_to.tell(50);
          return behaviors::same;
        },
        behaviors::otherwise([]() -> casty::outcome { throw 1; }))});
    CHECK(count_of(system, actor) == 50);
    actor.tell(Fail{});
    CHECK(count_of(system, actor) == 1);
  });
}

TEST_CASE("runtime/actor/interceptors: a strategy returned by a handler decides first") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto count_after = [&](one_for_one_strategy inner) {
      const auto actor = system.spawn(behaviors::supervise(chameleon(log), one_for_one_strategy{}));
      actor.tell(Become{behaviors::supervise(chameleon(log, 5), std::move(inner))});
      actor.tell(Note{"x"});
      actor.tell(Fail{});
      return count_of(system, actor);
    };
    CHECK(count_after(always(directive::resume)) == 6);
    CHECK(count_after(always(directive::restart)) == 5);
    CHECK(count_after(always(directive::stop)) == -1);
    CHECK(count_after(always(directive::escalate)) == 0);
    CHECK(count_after({.max_restarts = 0}) == 0);
  });
}

TEST_CASE(
    "runtime/actor/interceptors: a restart by an outer strategy removes interceptors returned by "
    "handlers") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(
        behaviors::supervise(hooked(log, "outer", chameleon(log)), one_for_one_strategy{}));
    actor.tell(Become{hooked(log, "brought", chameleon(log, 1))});
    actor.tell(Fail{});
    actor.tell(Become{hooked(log, "again", chameleon(log, 2))});
    CHECK(count_of(system, actor) == 2);
    actor.tell(Quit{});
    system.drain();
    CHECK(told(log) ==
          "outer pre_start; brought pre_start; brought pre_restart; outer pre_restart; "
          "brought post_stop; outer post_restart; again pre_start; again post_stop; "
          "outer post_stop");
  });
}

TEST_CASE(
    "runtime/actor/interceptors: an exception in a setup returned by a handler fails the actor") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto count_after = [&](behavior<Chameleon> around, behavior<Chameleon> next) {
      const auto actor = system.spawn(std::move(around));
      actor.tell(Become{std::move(next)});
      return count_of(system, actor);
    };
    CHECK(count_after(chameleon(log), failing_setup()) == -1);
    CHECK(count_after(behaviors::supervise(chameleon(log), one_for_one_strategy{}),
                      failing_setup()) == 0);
    CHECK(count_after(behaviors::supervise(chameleon(log), always(directive::resume)),
                      failing_setup()) == -1);
    CHECK(count_after(behaviors::supervise(chameleon(log), one_for_one_strategy{}),
                      behaviors::supervise(failing_setup(), one_for_one_strategy{})) == 0);
    CHECK(dead(system, casty::dead_letter_reason::failed) == 4);
  });
}

// Records in its destructor whether the object that it refers to still exists.
struct Tenant {
  Tenant(std::shared_ptr<std::string> home, Log& to) : house(home), log(&to) {}
  Tenant(Tenant&& other) noexcept : house(other.house), log(std::exchange(other.log, nullptr)) {}
  ~Tenant() {
    if (log != nullptr) {
      log->push_back(house.expired() ? "homeless" : "at home");
    }
  }
  std::weak_ptr<std::string> house;
  Log* log;
};

TEST_CASE(
    "runtime/actor/interceptors: the captures of an interceptor outlive the behavior inside it") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto spawn = [&] {
      const auto actor = system.spawn(chameleon(log));
      actor.tell(Become{behaviors::setup<Chameleon>(
          [house = std::make_shared<std::string>("house"), &log](auto&) {
            return behaviors::with_state<Chameleon>(
                Tenant(house, log), [](Tenant&, Become m) { return std::move(m.next); },
                [](Tenant&, Quit) { return behaviors::stopped; },
                behaviors::otherwise([]() -> casty::outcome { throw 1; }));
          })});
      return actor;
    };
    spawn().tell(Become{hooked(log, "next", chameleon(log))});
    spawn().tell(Become{failing_setup()});
    spawn().tell(Become{behaviors::setup<Chameleon>(
        [](auto&) -> behavior<Chameleon> { return behaviors::stopped; })});
    spawn().tell(Fail{});
    spawn().tell(Quit{});
    system.drain();
    CHECK(std::count(log.begin(), log.end(), "at home") == 5);
    CHECK(std::count(log.begin(), log.end(), "homeless") == 0);
  });
}

TEST_CASE(
    "runtime/actor/interceptors: restarts are counted across behaviors returned by handlers") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(behaviors::supervise(chameleon(log), one_for_one_strategy{}));
    for (int each = 0; each < 3; ++each) {
      actor.tell(Note{"x"});
      actor.tell(Fail{});
    }
    actor.tell(Note{"x"});
    CHECK(count_of(system, actor) == 1);
    actor.tell(Fail{});
    CHECK(count_of(system, actor) == -1);
  });
}

TEST_CASE("runtime/actor/interceptors: a setup keeps the strategy and hooks of an earlier state") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(chameleon(log));
    actor.tell(
        Become{hooked(log, "a", behaviors::supervise(chameleon(log, 1), one_for_one_strategy{}))});
    actor.tell(Become{made(log, 2)});
    actor.tell(Fail{});
    CHECK(count_of(system, actor) == 1);
    actor.tell(Quit{});
    system.drain();
    CHECK(told(log) == "a pre_start; setup 2; a pre_restart; a post_restart; a post_stop");
  });
}

TEST_CASE("runtime/actor/interceptors: an earlier strategy counts the failures of later setups") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(chameleon(log));
    actor.tell(
        Become{behaviors::supervise(chameleon(log, 1), one_for_one_strategy{.max_restarts = 1})});
    actor.tell(Become{failing_setup()});
    CHECK(count_of(system, actor) == 1);
    actor.tell(Become{failing_setup()});
    CHECK(count_of(system, actor) == -1);
  });
}

TEST_CASE("runtime/actor/interceptors: a strategy replaces only the earlier strategy") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto actor = system.spawn(chameleon(log));
    actor.tell(
        Become{behaviors::supervise(hooked(log, "a", chameleon(log)), one_for_one_strategy{})});
    actor.tell(Become{behaviors::supervise(chameleon(log), always(directive::escalate))});
    actor.tell(Fail{});
    system.drain();
    CHECK(told(log) == "a pre_start; a post_stop");
  });
}

TEST_CASE("runtime/actor/interceptors: the captures of a replaced setup outlive its hooks") {
  under_seeds<Log>([](test_system& system, Log& log) {
    const auto capture = std::make_shared<int>();
    const auto actor = system.spawn(chameleon(log));
    actor.tell(Become{behaviors::setup<Chameleon>(
        [capture, &log](auto&) { return hooked(log, "a", chameleon(log, 1)); })});
    actor.tell(Become{made(log, 2)});
    actor.tell(Again{});
    CHECK(count_of(system, actor) == 2);
    CHECK(capture.use_count() == 2);
    actor.tell(Become{hooked(log, "b", chameleon(log))});
    system.drain();
    CHECK(capture.use_count() == 1);
  });
}

TEST_CASE("runtime/actor/interceptors: interceptors do not pile up in a state machine") {
  Log log;
  test_system system;
  casty::testkit::seeded_random random(1);
  const auto capture = std::make_shared<int>();
  const auto wrap = [&](const behavior<Chameleon>& inner) {
    switch (random.next() % 3) {
      case 0:
        return behaviors::setup<Chameleon>([capture, inner](auto&) { return inner; });
      case 1:
        return behaviors::with_lifecycle(inner, {.post_stop = [capture] {}});
      default:
        const auto restart = [capture](const std::exception_ptr&) { return directive::restart; };
        return behaviors::supervise(inner, one_for_one_strategy{.decider = restart});
    }
  };
  const auto actor = system.spawn(chameleon(log));

  for (int state = 0; state < 1000; ++state) {
    actor.tell(Become{wrap(wrap(chameleon(log, state)))});
    REQUIRE(count_of(system, actor) == state);
    // Three states, each with two interceptors and a copy of the inner one.
    REQUIRE(capture.use_count() <= 1 + 3 * 3);
  }
}

}  // namespace
