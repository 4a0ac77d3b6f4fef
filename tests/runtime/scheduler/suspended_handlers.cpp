// Handlers that are suspended when their system ends.
#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

struct GetQuote {
  casty::reply_to<int> reply_to;
};

namespace {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;
using casty::behavior;
using casty::testkit::test_system;

struct Sleep {
  casty::duration span;
};
struct Order {
  casty::actor_ref<GetQuote> broker;
};
struct Client : casty::protocol<Sleep, Order> {};

behavior<Client> client(bool& has_ended) {
  return behaviors::receive<Client>(
      [&has_ended](casty::actor_context<Client>& ctx, Sleep m) -> casty::task<behavior<Client>> {
        co_await ctx.sleep(m.span);
        has_ended = true;
        co_return behaviors::same;
      },
      [&has_ended](casty::actor_context<Client>& ctx, Order m) -> casty::task<behavior<Client>> {
        auto asked = ctx.ask<GetQuote>(m.broker).within(1h);
        (void)co_await asked;
        has_ended = true;
        co_return behaviors::same;
      });
}

/// A system whose log is kept, with a client.
struct logged_system {
  // Terminates the system, and returns the time that this took.
  casty::duration terminate() {
    const casty::duration begin = system.now();
    const bool has_lost_nothing = system.terminate(10s);
    CHECK(has_lost_nothing == has_ended);
    return system.now() - begin;
  }

  std::vector<std::string> lines;
  bool has_ended = false;
  test_system system{
      1, {.log = casty::log_level::warning, .log_to = [this](const casty::log_line& line) {
            std::string text = std::string(line.actor) + ": " + std::string(line.text);
            for (const casty::log_field& field : line.fields) {
              text += ": " + std::string(field.value.text());
            }
            lines.push_back(text);
          }}};
  casty::actor_ref<Client> actor = system.spawn(client(has_ended), "client");
};

TEST_CASE("runtime/scheduler/suspended_handlers: the log names a handler that delays the end") {
  logged_system logged;
  std::vector<casty::reply_to<int>> replies;
  const auto broker = logged.system.spawn(behaviors::receive<GetQuote>([&](const GetQuote& m) {
                                            replies.push_back(m.reply_to);
                                            return behaviors::same;
                                          }),
                                          "broker");
  logged.actor.tell(Order{broker});
  logged.system.run();

  CHECK(logged.terminate() == 5s);
  REQUIRE(logged.lines.size() == 2);
  CHECK(logged.lines[0] ==
        "/user/client: the system waits for a suspended handler: GetQuote to /user/broker");
  CHECK(logged.lines[1].starts_with(": the system has terminated before it has handled all"));
  CHECK_FALSE(logged.has_ended);
}

TEST_CASE("runtime/scheduler/suspended_handlers: a failed drain names the handler") {
  logged_system logged;
  std::vector<casty::reply_to<int>> replies;
  logged.actor.tell(Order{logged.system.spawn(behaviors::receive<GetQuote>([&](const GetQuote& m) {
                                                replies.push_back(m.reply_to);
                                                return behaviors::same;
                                              }),
                                              "broker")});

  CHECK_FALSE(logged.system.drain(1s));
  logged.system.run();

  CHECK(logged.lines == std::vector<std::string>{"/user/client: the system waits for a suspended "
                                                 "handler: GetQuote to /user/broker"});
}

TEST_CASE("runtime/scheduler/suspended_handlers: a handler that sleeps briefly ends its work") {
  logged_system logged;
  logged.actor.tell(Sleep{500ms});
  logged.system.run();

  CHECK(logged.terminate() == 500ms);
  CHECK(logged.has_ended);
  CHECK(logged.lines.empty());
}

TEST_CASE("runtime/scheduler/suspended_handlers: no end waits for a handler that sleeps too long") {
  logged_system logged;
  logged.actor.tell(Sleep{1h});
  logged.actor.tell(Sleep{1ms});  // is never handled
  logged.system.run();

  CHECK(logged.terminate() == 0s);
  CHECK_FALSE(logged.has_ended);
}

}  // namespace
