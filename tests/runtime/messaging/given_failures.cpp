// Failures as values: `reply_to::fail`, returned results, and the cause of a `terminated`.
#include <chrono>
#include <exception>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/runtime/ask_many.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "casty/testkit/test_system.hpp"

namespace given_failures_test {

using namespace std::chrono_literals;
using casty::errc;
using casty::result;
namespace behaviors = casty::behaviors;

struct Refuse {
  errc code;
  casty::reply_to<int> reply_to;
};
struct Halve {
  int number;
  casty::reply_to<int> reply_to;
};
struct HalveLater {
  int number;
  casty::reply_to<int> reply_to;
};
struct Check {
  casty::reply_to<result<int>> reply_to;
};
struct Throw {
  casty::reply_to<int> reply_to;
};
struct ThrowLater {
  casty::reply_to<int> reply_to;
};
struct Quit {};
struct Calculator : casty::protocol<Refuse, Halve, HalveLater, Check, Throw, ThrowLater, Quit> {};
using Context = casty::actor_context<Calculator>;

namespace {

result<int> half_of(int number) {
  if (number % 2 != 0) {
    return casty::error(errc::bad_argument, std::to_string(number) + " is odd");
  }
  return number / 2;
}

casty::behavior<Calculator> calculator() {
  return behaviors::receive<Calculator>(
      [](const Refuse& m) {
        m.reply_to.fail(m.code, "not today");
        return behaviors::same;
      },
      [](const Halve& m) { return half_of(m.number); },
      [](Context& ctx, HalveLater m) -> casty::task<result<int>> {
        co_await ctx.sleep(1ms);
        co_return half_of(m.number);
      },
      [](const Check& /*m*/) { return half_of(3); },
      [](const Throw& /*m*/) -> int { throw std::runtime_error("division by zero"); },
      [](Context& ctx, ThrowLater /*m*/) -> casty::task<int> {
        co_await ctx.sleep(1ms);
        throw std::runtime_error("division by zero");
      },
      [](Quit /*m*/) { return behaviors::stopped; });
}

template <class Reply>
std::string text_of(const result<Reply>& outcome) {
  return outcome.exception().what();
}

std::string failure_text(const casty::terminated& end) {
  return end.failure() == nullptr ? "none" : casty::detail::text_of_exception(end.failure());
}

TEST_CASE("runtime/messaging/given_failures: an ask fails with the given code and text") {
  casty::testkit::test_system system;
  const auto actor = system.spawn(calculator(), "calculator");

  for (auto number = static_cast<int>(errc::timeout); number <= static_cast<int>(errc::key_reused);
       ++number) {
    const auto code = static_cast<errc>(number);
    CHECK(text_of(system.ask<Refuse>(actor, code).wait()) ==
          "casty: " + std::string(to_string(code)) + ": Refuse to /user/calculator: not today");
  }
}

TEST_CASE("runtime/messaging/given_failures: a failure needs a code") {
  const casty::reply_to<int> nobody = casty::ignored;

  CHECK_THROWS_AS(nobody.fail(errc{}), casty::error);
}

TEST_CASE("runtime/messaging/given_failures: a returned result is the reply or the failure") {
  casty::testkit::test_system system;
  const auto actor = system.spawn(calculator());

  CHECK(system.ask<Halve>(actor, 8).get() == 4);
  CHECK(system.ask<HalveLater>(actor, 8).get() == 4);
  CHECK(text_of(system.ask<Halve>(actor, 7).wait()).ends_with("7 is odd"));
  CHECK(system.ask<HalveLater>(actor, 7).wait().error() == errc::bad_argument);
  CHECK(text_of(system.ask_all<Halve>({actor}, 5).get().at(0)).ends_with("5 is odd"));
}

TEST_CASE("runtime/messaging/given_failures: a result that is the type of the reply stays one") {
  casty::testkit::test_system system;

  const result<int> reply = system.ask<Check>(system.spawn(calculator())).get();

  CHECK(text_of(reply) == "casty: bad_argument: 3 is odd");
}

TEST_CASE("runtime/messaging/given_failures: an actor passes on the timeout of its own ask") {
  casty::testkit::test_system system;
  const auto silent = system.spawn(behaviors::receive<Halve>(behaviors::stash<Halve>), "silent");
  const auto front = system.spawn(
      behaviors::receive<Halve>([silent](casty::actor_context<Halve>& ctx, const Halve& m) {
        ctx.pipe_to_self(ctx.ask<Halve>(silent, m.number).within(1s),
                         [to = m.reply_to](result<int> half) { to.tell(std::move(half)); });
        return behaviors::same;
      }));

  const result<int> outcome = system.ask<Halve>(front, 8).wait();

  CHECK(outcome.error() == errc::timeout);
  CHECK(text_of(outcome).ends_with("Halve to /user/silent after 1 s"));
}

TEST_CASE("runtime/messaging/given_failures: the callback of ctx.await can fail with a text") {
  casty::testkit::test_system system;
  const auto resolver = system.spawn(behaviors::receive<Halve>(
      [](casty::actor_context<Halve>& ctx, Halve /*m*/) -> casty::task<result<int>> {
        auto found = ctx.await<int>(
            [](const casty::reply_to<int>& done) { done.fail(errc::unavailable, "no such host"); });
        auto outcome = std::move(found).outcome();
        co_return co_await outcome;
      }));

  CHECK(text_of(system.ask<Halve>(resolver, 1).wait()).ends_with("no such host"));
}

TEST_CASE("runtime/messaging/given_failures: a failure for an actor is a logged dead letter") {
  std::string log;
  casty::testkit::test_system system(
      1, {.log = casty::log_level::warning,
          .log_to = [&log](const casty::log_line& line) { log += line.text; }});
  const auto listener =
      system.spawn(behaviors::receive<int>([](int /*half*/) { FAIL("a reply"); }));

  system.spawn(calculator()).tell(Halve{7, listener});
  system.run();

  CHECK(system.counts().dead == 1);
  CHECK(log.find("a failure is lost") != std::string::npos);
}

TEST_CASE("runtime/messaging/given_failures: the ask has the text of a handler's exception") {
  casty::testkit::test_system system(1, {.log = casty::log_level::off});

  const result<int> plain = system.ask<Throw>(system.spawn(calculator())).wait();
  const result<int> awaiting = system.ask<ThrowLater>(system.spawn(calculator())).wait();

  CHECK(plain.error() == errc::no_reply);
  CHECK(text_of(plain).ends_with("division by zero"));
  CHECK(awaiting.error() == errc::no_reply);
  CHECK(text_of(awaiting).ends_with("division by zero"));
}

TEST_CASE("runtime/actor/death_watch: terminated tells a failure from an orderly stop") {
  casty::testkit::test_system system(1, {.log = casty::log_level::off});
  std::vector<std::string> causes;
  const auto failing = system.spawn(calculator());
  const auto quitting = system.spawn(calculator());
  const auto watcher = behaviors::setup<casty::terminated>([&](auto& ctx) {
    ctx.watch(failing);
    ctx.watch(quitting);
    return behaviors::receive<casty::terminated>([&](const casty::terminated& m) {
      const auto& [ref] = m;
      causes.push_back((ref == failing ? "failing: " : "quitting: ") + failure_text(m));
    });
  });
  system.spawn(watcher);

  failing.tell(Throw{casty::ignored});
  system.run();
  quitting.tell(Quit{});
  system.run();

  CHECK(causes == std::vector<std::string>{"failing: division by zero", "quitting: none"});
}

TEST_CASE("runtime/system: when_stopped waits without a timeout, and also finds an earlier end") {
  casty::testkit::test_system system(1, {.log = casty::log_level::off});
  const auto job = system.spawn(calculator(), "job");
  system.schedule("fail", job, Throw{casty::ignored}, 1h);

  CHECK(system.when_stopped(job).within(1s).wait().error() == errc::timeout);
  const casty::terminated end = system.when_stopped(job).get();

  CHECK(end.ref.path().view() == "/user/job");
  CHECK(failure_text(end) == "division by zero");
  CHECK(failure_text(system.when_stopped(job).get()) == "casty: handler_failed: division by zero");
}

TEST_CASE("runtime/system: when_stopped serves the open waits among those that have timed out") {
  casty::testkit::test_system system;
  const auto job = system.spawn(calculator());
  auto first = system.when_stopped(job);
  for (int poll = 0; poll < 3; ++poll) {
    CHECK(system.when_stopped(job).within(1s).wait().error() == errc::timeout);
  }
  auto last = system.when_stopped(job);

  job.tell(Quit{});

  CHECK(first.get().ref == job);
  CHECK(last.get().ref == job);
}

TEST_CASE("runtime/system: when_stopped completes when the system terminates") {
  casty::actor_system system({.workers = 2});
  const auto job = system.spawn(calculator());
  auto before = system.when_stopped(job);

  REQUIRE(system.terminate());

  CHECK(before.get().ref == job);
  CHECK(system.when_stopped(job).get().ref == job);
}

TEST_CASE("runtime/system: a handler can end run_until_signal, before or during that call") {
  for (const bool is_early : {true, false}) {
    casty::actor_system system({.workers = 1});
    const auto last = system.spawn(behaviors::receive<Quit>(
        [](casty::actor_context<Quit>& ctx, Quit /*m*/) { ctx.system().request_termination(); }));
    if (is_early) {
      last.tell(Quit{});
      REQUIRE(system.drain());
    } else {
      system.schedule("end", last, Quit{}, 100ms);
    }

    CHECK(system.run_until_signal());
    CHECK(system.is_terminating());
  }
}

}  // namespace

}  // namespace given_failures_test
