// The configuration applies to spawned actors and their children. The code takes precedence.
#include "runtime/system/spawn_config.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/config/load.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::parse_config;
using casty::testkit::test_system;
using namespace std::chrono_literals;

struct Add {};
struct Fail {};
struct Count {
  casty::reply_to<int> reply_to;
};
struct Counter : casty::protocol<Add, Fail, Count> {};

behavior<Counter> counter(int count = 0) {
  return behaviors::receive<Counter>(
      [=](Add) { return counter(count + 1); },
      [](Fail) -> casty::outcome { throw std::runtime_error("failed"); },
      [=](const Count& m) {
        m.reply_to.tell(count);
        return behaviors::same;
      });
}

struct Spawn {
  std::string name;
  casty::reply_to<casty::actor_ref<Counter>> reply_to;
};

behavior<Spawn> parent() {
  return behaviors::receive<Spawn>([](casty::actor_context<Spawn>& ctx, const Spawn& m) {
    m.reply_to.tell(ctx.spawn(counter(), m.name));
    return behaviors::same;
  });
}

test_system by_file(std::string_view file) {
  return test_system(1, {.log = casty::log_level::off, .config = parse_config(file)});
}

// Sends ten messages at once, and returns the number that the mailbox accepts.
int capacity_of(test_system& system, const casty::actor_ref<Counter>& to) {
  for (int each = 0; each < 10; ++each) {
    to.tell<Add>();
  }
  system.run();
  return system.ask<Count>(to).get();
}

constexpr std::string_view mailboxes = R"(
[defaults.mailbox]
capacity = 3
[actors.wide]
mailbox = { capacity = 7 }
[actors."w\\d"]
mailbox = { capacity = 5 }
)";

TEST_CASE("runtime/system/spawn_config: the file sets the capacity of mailboxes") {
  auto system = by_file(mailboxes);
  CHECK(capacity_of(system, system.spawn(counter())) == 3);
  CHECK(capacity_of(system, system.spawn(counter(), "other")) == 3);
  CHECK(capacity_of(system, system.spawn(counter(), "wide")) == 7);
  CHECK(capacity_of(system, system.spawn(counter(), "w1")) == 5);
  CHECK(capacity_of(system, system.spawn(counter(), "_own")) == 10);
}

TEST_CASE("runtime/system/spawn_config: the file applies to children, too") {
  auto system = by_file(mailboxes);
  const auto top = system.spawn(parent(), "top");
  CHECK(capacity_of(system, system.ask<Spawn>(top, "").get()) == 3);
  CHECK(capacity_of(system, system.ask<Spawn>(top, "wide").get()) == 7);
  CHECK(capacity_of(system, system.ask<Spawn>(top, "w2").get()) == 5);
}

TEST_CASE("runtime/system/spawn_config: a mailbox in code has precedence over the file") {
  auto system = by_file(mailboxes);
  CHECK(capacity_of(system, system.spawn(counter(), "wide", {.mailbox = {.capacity = 4}})) == 4);
  CHECK(capacity_of(system, system.spawn(counter(), "w1", {.mailbox = {.capacity = 0}})) == 10);
}

TEST_CASE("runtime/system/spawn_config: the overflow of the file holds") {
  auto system = by_file("[actors.a]\nmailbox = { capacity = 2, overflow = 'backpressure' }\n");
  const auto full = system.spawn(counter(), "a");
  full.tell<Add>();
  full.tell<Add>();
  CHECK_FALSE(full.try_tell(Add{}));
  CHECK(system.counts().dead == 0);
}

// Adds, fails, and counts; -1 when the actor has stopped.
int after_failure(test_system& system, const casty::actor_ref<Counter>& failing) {
  failing.tell<Add>();
  failing.tell<Fail>();
  const auto counted = system.ask<Count>(failing).wait();
  return counted ? *counted : -1;
}

TEST_CASE("runtime/system/spawn_config: the file sets the strategy, for children, too") {
  auto system = by_file(R"(
[defaults.supervision]
strategy = "restart"
[actors.goes-on]
supervision = { strategy = "resume" }
[actors."stops.*"]
supervision = { strategy = "stop" }
)");
  const auto top = system.spawn(parent(), "top");
  CHECK(after_failure(system, system.spawn(counter(), "a")) == 0);
  CHECK(after_failure(system, system.spawn(counter(), "goes-on")) == 1);
  CHECK(after_failure(system, system.spawn(counter(), "stops-1")) == -1);
  CHECK(after_failure(system, system.ask<Spawn>(top, "a").get()) == 0);
  CHECK(after_failure(system, system.ask<Spawn>(top, "goes-on").get()) == 1);
  CHECK(after_failure(system, system.ask<Spawn>(top, "stops-2").get()) == -1);
}

TEST_CASE("runtime/system/spawn_config: escalate in the file fails the parent") {
  auto system = by_file("[actors.child]\nsupervision = { strategy = 'escalate' }\n");
  const auto top = system.spawn(parent());
  CHECK(after_failure(system, system.ask<Spawn>(top, "child").get()) == -1);
  CHECK_FALSE(system.ask<Spawn>(top, "").wait());
}

// Timers are late by up to a millisecond.
doctest::Approx about(double seconds) { return doctest::Approx(seconds).epsilon(0.001); }

TEST_CASE("runtime/system/spawn_config: the file sets the numbers of the supervision") {
  auto system = by_file(R"(
[defaults.supervision]
max_restarts = 2
within_seconds = 10
backoff_min_seconds = 1
backoff_max_seconds = 2
backoff_jitter = 0
backoff_reset_seconds = 5
)");
  // Returns the delay of the restart; negative if the actor has stopped.
  const auto fail = [&](const casty::actor_ref<Counter>& failing) {
    failing.tell<Fail>();
    const casty::duration start_time = system.now();
    const bool answers = system.ask<Count>(failing).within(1h).wait().has_value();
    const auto away = static_cast<double>((system.now() - start_time).count()) / 1e9;
    return answers ? away : -away;
  };
  const auto often = system.spawn(counter());
  CHECK(fail(often) == about(1));
  CHECK(fail(often) == about(2));
  CHECK(fail(often) <= 0);

  const auto seldom = system.spawn(counter());
  CHECK(fail(seldom) == about(1));
  CHECK(fail(seldom) == about(2));
  system.advance(9s);  // the first is out of the window, and the wait begins anew
  CHECK(fail(seldom) == about(1));
}

TEST_CASE("runtime/system/spawn_config: a strategy in code has precedence over the file") {
  auto system = by_file("[defaults.supervision]\nstrategy = 'restart'\nmax_restarts = 9\n");
  const casty::one_for_one_strategy once{.max_restarts = 1};
  const auto direct = system.spawn(behaviors::supervise(counter(), once));
  CHECK(after_failure(system, direct) == 0);
  CHECK(after_failure(system, direct) == -1);
  // Known only when the actor has started.
  const auto within = system.spawn(behaviors::setup<Counter>(
      [=](casty::actor_context<Counter>&) { return behaviors::supervise(counter(), once); }));
  CHECK(after_failure(system, within) == 0);
  CHECK(after_failure(system, within) == -1);
}

TEST_CASE("runtime/system/spawn_config: the strategy of the file counts requested restarts") {
  struct Again {};
  auto system = by_file("[defaults.supervision]\nmax_restarts = 1\n");
  const auto again =
      system.spawn(behaviors::receive<Again>([](Again) { return behaviors::restart; }));
  again.tell<Again>();
  system.run();
  CHECK(system.living_actors().size() == 1);
  again.tell<Again>();
  system.run();
  CHECK(system.living_actors().empty());
}

TEST_CASE("runtime/system/spawn_config: a supervised behavior that cannot be copied is refused") {
  test_system system(1, {.config = parse_config("[defaults.supervision]\nmax_restarts = 1\n")});
  const auto move_only = [] {
    return behaviors::receive<Fail>(
        [only = std::make_unique<int>(1)](Fail) -> casty::outcome { throw *only; });
  };

  CHECK_THROWS_WITH_AS(system.spawn(move_only()), doctest::Contains("behaviors::setup"),
                       casty::error);
  CHECK_NOTHROW(system.spawn(
      behaviors::setup<Fail>([=](casty::actor_context<Fail>& /*ctx*/) { return move_only(); })));
}

TEST_CASE("runtime/system/spawn_config: name and log level in code have precedence over the file") {
  constexpr std::string_view file = "[system]\nname = 'filed'\n[log]\nlevel = 'error'\n";
  std::vector<std::string> lines;
  const auto note = [&](const casty::log_line& line) {
    lines.push_back(std::string(line.system).append(" ").append(line.text));
  };
  const auto speak = [](test_system&& system) {
    system.log().warning("careful");
    system.log().error("wrong");
  };
  speak(test_system(1, {.log_to = note, .config = parse_config(file)}));
  CHECK(std::exchange(lines, {}) == std::vector<std::string>{"filed wrong"});
  speak(test_system(1, {.name = "coded",
                        .log = casty::log_level::warning,
                        .log_to = note,
                        .config = parse_config(file)}));
  CHECK(std::exchange(lines, {}) == std::vector<std::string>{"coded careful", "coded wrong"});
  speak(test_system(1, {.log_to = note}));
  CHECK(lines == std::vector<std::string>{"casty careful", "casty wrong"});
}

struct Where {
  casty::reply_to<std::thread::id> reply_to;
};

behavior<Where> located() {
  return behaviors::receive<Where>([](const Where& m) {
    m.reply_to.tell(std::this_thread::get_id());
    return behaviors::same;
  });
}

std::size_t threads_of(casty::actor_system& system, std::string_view name) {
  std::set<std::thread::id> seen;
  for (int each = 0; each < 6; ++each) {
    const std::string own = name.empty() ? "" : std::string(name) + std::to_string(each);
    seen.insert(system.ask<Where>(system.spawn(located(), own)).get());
  }
  return seen.size();
}

TEST_CASE(
    "runtime/system/spawn_config: the number of workers in code has precedence over the file") {
  casty::actor_system system(parse_config("[system]\nworkers = 3\n"));
  CHECK(threads_of(system, "") == 3);
  casty::actor_system coded({.workers = 2, .config = parse_config("[system]\nworkers = 3\n")});
  CHECK(threads_of(coded, "") == 2);
}

TEST_CASE(
    "runtime/system/spawn_config: a blocking dispatcher in the file gives actors dedicated "
    "threads") {
  constexpr std::string_view file =
      "[system]\nworkers = 1\n[actors.'own\\d']\ndispatcher = 'blocking'\n";
  casty::actor_system system(parse_config(file));
  CHECK(threads_of(system, "own") == 6);
  CHECK(threads_of(system, "shared") == 1);
}

TEST_CASE("runtime/system/spawn_config: the file sets the shutdown deadline") {
  static std::atomic<bool> entered{false};
  static std::atomic<bool> ends{false};
  static std::vector<std::string> lines;
  struct Stick {};
  {
    casty::actor_system system(
        {.workers = 1,
         .log_to =
             [](const casty::log_line& line) {
               lines.push_back(std::string(line.actor) + ": " + std::string(line.text));
               ends = true;
               ends.notify_all();
             },
         .config = parse_config("[system]\nshutdown_deadline_seconds = 0.05\n")});
    const auto stuck = system.spawn(behaviors::receive<Stick>([](Stick) {
                                      entered = true;
                                      entered.notify_all();
                                      ends.wait(false);
                                      return behaviors::same;
                                    }),
                                    "stuck");
    stuck.tell(Stick{});
    entered.wait(false);
  }
  CHECK(lines.at(0) ==
        "/user/stuck: actor did not stop before the deadline, its thread continues to run");
}

}  // namespace
