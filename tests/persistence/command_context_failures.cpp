// The limits, poison messages and failed commits of an actor that is not sharded.
#include "casty/persistence/command_context.hpp"

#include <chrono>
#include <cstddef>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "support/alarm_clock.hpp"

namespace {

using namespace alarm_clock;
using namespace std::chrono_literals;
using casty::directive;
using casty::errc;

struct LaterRing {
  std::string text;
  int volume;
};

constexpr std::size_t command_bytes_max = std::size_t{4} << 20U;

// Sets a reminder that counts as exactly `bytes`, with the event "+".
errc set_sized(running_alarm& alarm, const std::string& key, std::size_t bytes) {
  Ring ring{std::string(bytes, 'x')};
  const std::size_t counted =
      bytes_of(casty::detail::stored_reminder{key, casty::detail::store_message(ring)});
  ring.text.resize(bytes - (counted - bytes));
  return alarm.run([&](context& ctx) { ctx.reminders().once(key, ring, 1h); }, "+");
}

// The reminder "bad" has failed once.
void check_poison(running_alarm& alarm, std::string_view reason) {
  REQUIRE(alarm.poison.size() == 1);
  CAPTURE(alarm.poison[0].reason);
  CHECK(alarm.poison[0].entity == "alarm");
  CHECK(alarm.poison[0].message.find("Ring") != std::string::npos);
  CHECK(alarm.poison[0].reason.find(reason) != std::string::npos);
  CHECK(alarm.has_logged("a stored message cannot be handled"));
  alarm.once("good", 1s);
  CHECK(alarm.state_after(1min) == "good");
  CHECK(alarm.keys() == texts{"bad"});
  CHECK(alarm.failures == 0);
}

void check_failing_handler(alarm_effect (*fail)(context&), std::string_view reason) {
  for (const unsigned commands_per_write : {1U, 8U}) {
    for (const bool is_coroutine : {false, true}) {
      running_alarm alarm({.commands_per_write = commands_per_write});
      alarm.on_ring = [fail](context& ctx, const std::string& text) {
        if (text == "good") {
          return rang(text);
        }
        ctx.reminders().once("discarded", Ring{"?"}, 1h);
        return fail(ctx);
      };
      alarm.run([&](context& ctx) {
        is_coroutine ? ctx.reminders().once("bad", RingSlowly{"!"}, 0s)
                     : ctx.reminders().once("bad", Ring{"!"}, 1s);
      });

      alarm.system.advance(1s);

      check_poison(alarm, reason);
      alarm.on_ring = alarm_hooks().on_ring;
      CHECK(alarm.state_after(1h) == "good!");
    }
  }
}

// As a later version of the program would store it.
void store_later_ring(running_alarm& alarm, std::string_view name) {
  casty::detail::stored_message message = casty::detail::store_message(LaterRing{"!", 11});
  if (const std::size_t at = message.description.find(message.name); at != std::string::npos) {
    message.description.replace(at, message.name.size(), name);
  }
  message.name = name;
  store(*alarm.stored, "alarm", 0,
        {casty::detail::messages_event({.reminders = {{"bad", message}}})});
  alarm.respawn();
}

alarm_effect throw_broken(context& /*ctx*/) { throw std::runtime_error("broken"); }

}  // namespace

TEST_CASE("persistence/command_context: the log names each poison reminder") {
  running_alarm alarm;
  alarm.on_ring = [](context& /*ctx*/, const std::string& text) -> alarm_effect {
    throw std::runtime_error(text);
  };
  alarm.once("the first problem", 1s);
  alarm.once("the second problem", 1s);

  alarm.system.advance(1s);

  CHECK(alarm.poison.size() == 2);
  CHECK(alarm.log.find("cannot be handled") != alarm.log.rfind("cannot be handled"));
}

TEST_CASE("persistence/command_context: an actor has 1,000 reminders, and refuses one more") {
  running_alarm alarm;
  alarm.run([](context& ctx) {
    for (int each = 0; each < 1000; ++each) {
      ctx.reminders().once(std::to_string(each), Ring{"."}, 1s);
    }
  });
  int calls = 0;
  const auto add = [&](context& ctx) {
    ctx.reminders().once("more", Ring{"!"}, 2s);
    ctx.after_commit([&] { ++calls; });
  };
  const auto exchange = [&](context& ctx) {
    add(ctx);
    ctx.reminders().cancel("0");
  };

  CHECK(alarm.run(add, "?") == errc::full);
  CHECK(alarm.journal->writes == 1);
  CHECK(alarm.has_logged("a command was refused"));
  CHECK(alarm.run(exchange) == errc{});
  CHECK(alarm.run(add) == errc{});
  CHECK(calls == 2);
  CHECK(alarm.state_after(2s) == std::string(999, '.') + '!');
  CHECK(alarm.recoveries.size() == 1);
}

TEST_CASE("persistence/command_context: a command adds 4 MiB, and not one byte more") {
  running_alarm alarm;

  CHECK(set_sized(alarm, "a", command_bytes_max + 1) == errc::full);
  CHECK(alarm.journal->writes == 0);
  CHECK(set_sized(alarm, "a", command_bytes_max) == errc{});
  CHECK(alarm.state_after(0s) == "+");
  CHECK(alarm.failures == 0);
}

TEST_CASE("persistence/command_context: an actor keeps 16 MiB, and not one byte more") {
  running_alarm alarm({.snapshots = {.events = 10, .keep = 1, .deletes_events = true}});
  for (const char* const key : {"a", "b", "c", "d"}) {
    set_sized(alarm, key, command_bytes_max - 250);
  }

  CHECK(set_sized(alarm, "e", 1001) == errc::full);
  CHECK(alarm.journal->writes == 4);
  CHECK(set_sized(alarm, "e", 1000) == errc{});
  alarm.respawn();
  CHECK(alarm.events().first == 11);
  CHECK(set_sized(alarm, "e", 1001) == errc::full);
  CHECK(alarm.state_after(0s) == "+++++");
  CHECK(alarm.failures == 0);
}

TEST_CASE("persistence/command_context: a refused command does not affect the rest of its batch") {
  running_alarm alarm({.commands_per_write = 8});
  auto earlier = alarm.begin([](context& ctx) { ctx.reminders().once("a", Ring{"a"}, 1s); }, "1");

  CHECK(set_sized(alarm, "b", command_bytes_max + 1) == errc::full);

  CHECK(earlier.get().empty());
  CHECK(alarm.state_after(2h) == "1a");
}

TEST_CASE("persistence/command_context: an interval under a second throws bad_argument") {
  running_alarm alarm;
  errc code = {};

  alarm.run([&](context& ctx) {
    try {
      ctx.reminders().every("a", Ring{}, 1s - 1ns);
    } catch (const casty::error& refused) {
      code = refused.code();
    }
  });

  CHECK(code == errc::bad_argument);
  CHECK(alarm.journal->writes == 0);
}

TEST_CASE("persistence/command_context: a reminder stays if its handler throws") {
  check_failing_handler(throw_broken, "broken");
  check_failing_handler([](context&) -> alarm_effect { throw 7; }, "");
}

TEST_CASE("persistence/command_context: a reminder stays if its handler stashes") {
  check_failing_handler(
      [](context& ctx) -> alarm_effect {
        ctx.stash(Ring{"?"});
        return behaviors::same;
      },
      "cannot stash");
}

TEST_CASE("persistence/command_context: a reminder stays if it is unhandled") {
  check_failing_handler([](context&) -> alarm_effect { return behaviors::unhandled; }, "unhandled");
}

TEST_CASE("persistence/command_context: a reminder stays if its handler exceeds a limit") {
  check_failing_handler(
      [](context& ctx) {
        for (int each = 0; each < 1000; ++each) {
          ctx.reminders().once(std::to_string(each), Ring{}, 1s);
        }
        return rang("?");
      },
      "the limit is 1000");
}

TEST_CASE("persistence/command_context: a reminder stays if an event handler throws") {
  check_failing_handler(
      [](context&) -> alarm_effect { return behaviors::persisted(Rang{"?"}, Rang{"throw"}); },
      "bad event");
}

TEST_CASE("persistence/command_context: a reminder of an unknown type stays") {
  running_alarm alarm;

  store_later_ring(alarm, "LaterRing");

  check_poison(alarm, "has no message LaterRing");
}

TEST_CASE("persistence/command_context: a reminder with unknown fields stays") {
  running_alarm alarm;

  store_later_ring(alarm, casty::wire::label_of<Ring>.name);

  check_poison(alarm, "{text,i32} cannot be read as");
}

TEST_CASE("persistence/command_context: the pause of a poison reminder grows from 1 s to 10 min") {
  running_alarm alarm;
  alarm.on_ring = [](context& ctx, const std::string&) { return throw_broken(ctx); };
  alarm.once("a", 0s);

  alarm.system.advance(4s);
  CHECK(alarm.poison.size() == 5);

  alarm.system.advance(1h);
  alarm.poison.clear();
  alarm.respawn();
  CHECK(alarm.poison.empty());
  alarm.system.advance(1h);
  CHECK(alarm.poison.size() == 6);
}

TEST_CASE("persistence/command_context: a command that throws or is not stored has no effect") {
  for (const directive on_failure : {directive::restart, directive::resume}) {
    for (const bool throws : {false, true}) {
      running_alarm alarm({.on_failure = on_failure});
      alarm.actor.tell(Ring{"1"});
      alarm.once("a", 5s);
      int calls = 0;

      const errc failure = alarm.run([&](context& ctx) {
        ctx.reminders().cancel("a");
        ctx.reminders().once("b", Ring{"?"}, 1s);
        ctx.after_commit([&] { ++calls; });
        ctx.erase();
        throws ? void(throw_broken(ctx)) : alarm.journal->fail_with({errc::full, "the disk"});
      });
      alarm.system.advance(5s);

      CHECK((throws ? failure != errc{} : failure == errc::persist_failed));
      CHECK(alarm.keys().empty());
      CHECK(alarm.state_after(1min) == "1a");
      CHECK(calls == 0);
    }
  }
}

TEST_CASE("persistence/command_context: a reminder fires if its failed commit was stored") {
  for (const directive on_failure : {directive::restart, directive::resume}) {
    running_alarm alarm({.on_failure = on_failure});
    alarm.journal->loses_reply = true;

    CHECK(alarm.once("a", 5s) == errc::persist_failed);

    CHECK(alarm.state_after(5s) == "a");
  }
}

TEST_CASE(
    "persistence/command_context: a reminder is applied once if the commit of its handler fails") {
  for (const directive on_failure : {directive::restart, directive::resume}) {
    for (const unsigned commands_per_write : {1U, 8U}) {
      for (const bool is_stored : {false, true}) {
        running_alarm alarm({.commands_per_write = commands_per_write, .on_failure = on_failure});
        alarm.once("a", 1min);
        alarm.every("b", 1min);

        alarm.journal->loses_reply = is_stored;
        alarm.journal->fail_with({is_stored ? errc{} : errc::unavailable});

        CHECK(alarm.state_after(2min) == "abb");
        CHECK(alarm.failures == 1);
        CHECK(alarm.poison.empty());
      }
    }
  }
}

TEST_CASE(
    "persistence/command_context: an exception of after_commit is logged, and the actor "
    "continues") {
  running_alarm alarm;
  int calls = 0;

  const errc failure = alarm.run(
      [&](context& ctx) {
        ctx.after_commit([] { throw std::runtime_error("broken"); });
        ctx.after_commit([&ctx] { ctx.reminders().once("too late", Ring{"?"}, 1s); });
        ctx.after_commit([&] { ++calls; });
      },
      "a");

  CHECK(failure == errc{});
  CHECK(calls == 1);
  CHECK(alarm.has_logged("after_commit has failed"));
  CHECK(alarm.state_after(1min) == "a");
  CHECK(alarm.failures == 0);
}
