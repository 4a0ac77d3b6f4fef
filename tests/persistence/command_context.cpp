// The reminders, `after_commit` and erasure of an actor that is not sharded.
#include "casty/persistence/command_context.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/sqlite_journal.hpp"
#include "casty/wire/schema_lock.hpp"
#include "support/alarm_clock.hpp"
#include "support/folder.hpp"

namespace {

using namespace alarm_clock;
using namespace std::chrono_literals;

struct Charge {
  int cents;
  casty::reply_to<bool> reply_to;
};

bool has_stored(running_alarm& alarm, std::string_view text) {
  std::vector<casty::stored_value> values = alarm.events().events;
  const auto snapshot = casty::testkit::detail::journal_reply<casty::snapshot_result>(
      alarm.system, [&](auto done) { alarm.stored->load_snapshot("alarm", std::move(done)); });
  if (snapshot.newest) {
    values.push_back(snapshot.newest->state);
  }
  std::string bytes;
  for (const casty::stored_value& each : values) {
    bytes.append(reinterpret_cast<const char*>(each.bytes.data()), each.bytes.size());
  }
  return bytes.find(text) != std::string::npos;
}

}  // namespace

TEST_CASE("persistence/command_context: once fires at its time, and only once") {
  running_alarm alarm;
  alarm.once("a", 1h);

  CHECK(alarm.state_after(1h - 1ns).empty());
  CHECK(alarm.state_after(1ns) == "a");
  CHECK(alarm.keys().empty());
  alarm.respawn();
  CHECK(alarm.state_after(2h) == "a");
}

TEST_CASE("persistence/command_context: a time between two milliseconds does not fire early") {
  running_alarm alarm;
  alarm.system.advance(300us);
  alarm.once("a", 1100us);

  CHECK(alarm.state_after(1099us).empty());
  CHECK(alarm.state_after(1ms) == "a");
}

TEST_CASE("persistence/command_context: at takes dates, past times and the end of time") {
  running_alarm alarm;
  alarm.run([](context& ctx) {
    ctx.reminders().at("date", Ring{"d"}, std::chrono::sys_days(2026y / 1 / 2));
    ctx.reminders().at("past", Ring{"p"}, std::chrono::sys_days(1900y / 1 / 1));
    ctx.reminders().at("never", Ring{"n"}, std::chrono::sys_days(9999y / 1 / 1));
  });
  alarm.once("once", casty::duration::max());
  alarm.every("every", casty::duration::max());

  CHECK(alarm.state_after(0s) == "p");
  CHECK(alarm.state_after(24h - 1ms) == "p");
  CHECK(alarm.state_after(1ms) == "pd");
  CHECK(alarm.keys().size() == 3);
}

TEST_CASE("persistence/command_context: every repeats until its handler cancels it") {
  running_alarm alarm;
  alarm.every("a", 1s);

  CHECK(alarm.state_after(999ms).empty());
  CHECK(alarm.state_after(2001ms) == "aaa");
  alarm.on_ring = [](context& ctx, const std::string& key) {
    return rang(ctx.reminders().cancel(key) ? "!" : "?");
  };
  CHECK(alarm.state_after(1min) == "aaa!");
}

TEST_CASE("persistence/command_context: a cancelled or replaced reminder does not fire") {
  for (const bool restarts : {false, true}) {
    running_alarm alarm;
    alarm.once("cancelled", 2s);
    alarm.every("later", 2s);
    alarm.once("sooner", 5s);

    alarm.run([](context& ctx) {
      ctx.reminders().cancel("cancelled");
      ctx.reminders().once("later", Ring{"L"}, 1min);
      ctx.reminders().once("sooner", Ring{"S"}, 1s);
    });
    if (restarts) {
      alarm.respawn();
    }

    CHECK(alarm.state_after(1s) == "S");
    CHECK(alarm.state_after(58s) == "S");
    CHECK(alarm.state_after(1h) == "SL");
  }
}

TEST_CASE("persistence/command_context: a handler cancels a reminder that is due with its own") {
  running_alarm alarm({.commands_per_write = 8});
  alarm.on_ring = [](context& ctx, const std::string& key) {
    ctx.reminders().cancel("b");
    return rang(key);
  };
  alarm.once("a", 1s);
  alarm.once("b", 1s);

  CHECK(alarm.state_after(1min) == "a");
}

TEST_CASE("persistence/command_context: is_set and cancel include the calls of the command") {
  running_alarm alarm;
  alarm.once("a", 1s);
  std::vector<bool> seen;

  alarm.run([&](context& ctx) {
    auto reminders = ctx.reminders();
    seen = {reminders.is_set("a"), reminders.cancel("a"), reminders.is_set("a"),
            reminders.cancel("a"), reminders.is_set("b")};
    reminders.once("b", Ring{"b"}, 1s);
    seen.push_back(reminders.is_set("b"));
  });

  CHECK(seen == std::vector{true, true, false, false, false, true});
}

TEST_CASE(
    "persistence/command_context: a single reminder has ended in its handler, which may set it") {
  running_alarm alarm;
  alarm.on_ring = [](context& ctx, const std::string& key) {
    const bool was_set = ctx.reminders().is_set(key);
    ctx.reminders().once(key, Ring{key}, 1s);
    return rang(was_set ? "?" : key);
  };
  alarm.once("a", 1s);

  CHECK(alarm.state_after(3s) == "aaa");
}

TEST_CASE("persistence/command_context: a reminder ends although its handler has no event") {
  running_alarm alarm;
  int calls = 0;
  alarm.on_ring = [&](context&, const std::string&) {
    ++calls;
    return behaviors::same;
  };
  alarm.once("a", 1s);

  alarm.system.advance(1min);
  alarm.respawn();

  CHECK(calls == 1);
}

TEST_CASE("persistence/command_context: missed reminders fire in order, and intervals only once") {
  running_alarm alarm;
  alarm.once("a", 3h);
  alarm.every("b", 2h);
  alarm.once("c", 1h);

  alarm.respawn(7 * 24h + 30min);

  CHECK(alarm.state_after(0s) == "cba");
  CHECK(alarm.state_after(90min - 1ms) == "cba");
  CHECK(alarm.state_after(1ms) == "cbab");
}

TEST_CASE("persistence/command_context: a reminder fires after its SQLite file is opened again") {
  const support::folder folder;
  alarm_hooks hooks;
  const auto with_file = [&](const std::function<alarm_effect(context&)>& handler) {
    const casty::journal file = casty::sqlite_journal(folder.file("alarm.db"));
    casty::actor_system system({.workers = 1, .log = casty::log_level::warning});
    const auto actor = system.spawn(alarm_in(file, hooks));
    const auto deadline = std::chrono::steady_clock::now() + 60s;
    while (system.ask<Run>(actor, handler).within(60s).get() == "set" &&
           std::chrono::steady_clock::now() < deadline) {
    }
    return casty::testkit::reminders_of(system, file, "alarm").size();
  };
  const auto set_and_stop = [](context& ctx) {
    ctx.reminders().once("now", Ring{", fired"}, 0s);
    ctx.reminders().once("later", Ring{"?"}, 24h);
    return behaviors::persisted(Rang{"set"}).then(behaviors::stopped);
  };
  const auto read = [](context&) { return behaviors::same; };

  CHECK(with_file(set_and_stop) == 2);
  CHECK(with_file(read) == 1);
  CHECK(with_file(read) == 1);
  CHECK(hooks.recoveries == texts{"", "set", "set, fired"});
}

TEST_CASE("persistence/command_context: reminders outlive snapshots that delete events") {
  for (const unsigned keep : {1U, 2U}) {
    running_alarm alarm({.snapshots = {.events = 1, .keep = keep, .deletes_events = true}});
    alarm.once("a", 10500ms);
    alarm.once("cancelled", 10s);
    alarm.every(".", 1s);
    alarm.system.advance(5s);
    alarm.run([](context& ctx) { ctx.reminders().cancel("cancelled"); });

    for (int second = 5; second < 12; ++second) {
      alarm.respawn(1s);
    }

    CHECK(alarm.events().first > 3);
    CHECK(alarm.state_after(0s) == "..........a..");
    CHECK(alarm.keys() == texts{"."});
  }
}

TEST_CASE("persistence/command_context: commands and reminders share writes in batches") {
  running_alarm alarm({.commands_per_write = 8});
  for (const char* const key : {"a", "b", "c"}) {
    (void)alarm.begin([key](context& ctx) { ctx.reminders().once(key, Ring{key}, 1s); });
  }
  alarm.run([](context& ctx) { ctx.reminders().cancel("b"); });

  CHECK(alarm.journal->writes == 1);
  CHECK(alarm.state_after(1s) == "ac");
  CHECK(alarm.journal->writes == 2);
  CHECK(alarm.keys().empty());
}

TEST_CASE("persistence/command_context: a coroutine sets and handles reminders across its waits") {
  for (const unsigned commands_per_write : {1U, 8U}) {
    running_alarm alarm({.commands_per_write = commands_per_write});
    alarm.on_ring = [](context& ctx, const std::string& text) {
      if (text.size() > 1) {
        ctx.reminders().once("next", RingSlowly{text.substr(1)}, 1min);
      }
      return rang(text.substr(0, 1));
    };

    alarm.actor.tell(Ring{"-"});
    alarm.actor.tell(RingSlowly{"abc"});

    CHECK(alarm.state_after(1min) == "-a");
    CHECK(alarm.state_after(1h) == "-abc");
    CHECK(alarm.keys().empty());
  }
}

TEST_CASE("persistence/command_context: after a jump forward, reminders fire once, within 10 s") {
  running_alarm alarm;
  alarm.every("a", 1h);
  alarm.once("b", 100 * 24h);

  alarm.jump(365 * 24h);

  CHECK(alarm.state_after(10s) == "ab");
  CHECK(alarm.state_after(1h - 11s) == "ab");
  CHECK(alarm.state_after(1s) == "aba");
}

TEST_CASE("persistence/command_context: after a jump back, reminders fire later, and not twice") {
  running_alarm alarm;
  alarm.once("a", 1s);
  alarm.once("b", 2s);
  alarm.system.advance(1s);

  alarm.jump(-1h);

  CHECK(alarm.state_after(1h + 999ms) == "a");
  CHECK(alarm.state_after(1ms) == "ab");
}

TEST_CASE("persistence/command_context: an interval continues after a jump back by a year") {
  running_alarm alarm;
  alarm.every("a", 1h);

  alarm.jump(-365 * 24h);

  CHECK(alarm.state_after(2h - 1ms).empty());
  CHECK(alarm.state_after(1ms) == "a");
  CHECK(alarm.state_after(1h) == "aa");
}

TEST_CASE("persistence/command_context: cancel_all of the timers keeps the reminders") {
  running_alarm alarm;
  alarm.once("a", 2s);

  alarm.run([](context& ctx) {
    ctx.timers().once("timer", Ring{"?"}, 1s);
    ctx.timers().cancel_all();
  });

  CHECK(alarm.state_after(2s) == "a");
}

TEST_CASE("persistence/command_context: a full mailbox does not lose a reminder") {
  using enum casty::overflow;
  for (const casty::overflow strategy : {drop_new, drop_oldest, backpressure, throw_error}) {
    running_alarm alarm({.mailbox = {.capacity = 1, .overflow = strategy}});
    alarm.once("a", 500ms);
    alarm.actor.tell(RingSlowly{});

    for (int sent = 0; sent < 9; ++sent) {
      alarm.system.advance(100ms);
      (void)alarm.actor.try_tell(Ring{});
    }

    CHECK(alarm.state_after(100ms) == "a");
  }
}

TEST_CASE("persistence/command_context: reminders wait while the actor has another behavior") {
  for (const unsigned commands_per_write : {1U, 8U}) {
    running_alarm alarm({.commands_per_write = commands_per_write});
    alarm.on_ring = [](context&, const std::string& key) {
      return behaviors::persisted(Rang{key}).then(
          behaviors::receive<Alarm>(behaviors::ignore<Ring, RingSlowly, Run>));
    };
    alarm.once("a", 1s);
    alarm.once("b", 1s);

    alarm.system.advance(1min);

    CHECK(alarm.keys() == texts{"b"});
    CHECK(alarm.log.empty());
    alarm.on_ring = alarm_hooks().on_ring;
    alarm.respawn();
    CHECK(alarm.state_after(0s) == "ab");
  }
}

TEST_CASE(
    "persistence/command_context: a next behavior that is event-sourced takes the reminders") {
  running_alarm alarm;
  alarm.on_ring = [&](context&, const std::string& key) {
    return behaviors::persisted(Rang{key}).then(alarm_in(alarm.journal, alarm));
  };
  alarm.every("a", 1s);
  alarm.once("b", 1s);

  CHECK(alarm.state_after(3s) == "abaa");
}

TEST_CASE("persistence/command_context: a handler that restarts the actor is applied once") {
  running_alarm alarm;
  alarm.on_ring = [](context&, const std::string& key) {
    return behaviors::persisted(Rang{key}).then(behaviors::restart);
  };
  alarm.once("a", 1s);
  alarm.once("b", 1s);

  CHECK(alarm.state_after(1min) == "ab");
  CHECK(alarm.recoveries == texts{"", "a", "ab"});
}

TEST_CASE(
    "persistence/command_context: after_commit runs in order, after the write and the replies") {
  for (const unsigned commands_per_write : {1U, 8U}) {
    running_alarm alarm({.commands_per_write = commands_per_write});
    // The alarm is the only sender, so the listener sees the order.
    std::string seen;
    const auto listener =
        alarm.system.spawn(behaviors::receive<std::string>([&](const std::string& text) {
          seen += text.empty() ? "reply" : text;
          return behaviors::same;
        }));
    const auto first = [&](context& ctx) {
      ctx.after_commit([&] { listener.tell(std::string("1")); });
      ctx.after_commit([&] { listener.tell(std::string("2")); });
      return rang("a");
    };
    alarm.journal->hold();

    alarm.actor.tell(Run{first, listener});
    (void)alarm.begin(
        [&](context& ctx) { ctx.after_commit([&] { listener.tell(std::string("3")); }); });
    alarm.system.run();
    CHECK(seen.empty());
    alarm.journal->go_on();
    alarm.system.run();
    CHECK(seen == "reply123");

    alarm.respawn();
    CHECK(seen == "reply123");
  }
}

TEST_CASE("persistence/command_context: after_commit alone needs no write") {
  running_alarm alarm;
  int calls = 0;

  alarm.run([&](context& ctx) { ctx.after_commit([&] { ++calls; }); });

  CHECK(calls == 1);
  CHECK(alarm.journal->writes == 0);
}

TEST_CASE("persistence/command_context: after_recovery sees the state before due reminders") {
  running_alarm alarm({.snapshots = {.events = 1}});
  alarm.actor.tell(Ring{"a"});
  alarm.once("b", 1s);

  alarm.respawn(1min);

  CHECK(alarm.state_after(0s) == "ab");
  CHECK(alarm.recoveries == texts{"", "a"});
}

TEST_CASE("persistence/command_context: erase deletes the events, snapshots and reminders") {
  for (const alarm_options& options :
       {alarm_options(), {.snapshots = {.events = 1}}, {.commands_per_write = 8}}) {
    running_alarm alarm(options);
    alarm.every("secret", 1s);
    alarm.system.advance(3s);
    REQUIRE(has_stored(alarm, "secret"));

    (void)alarm.begin(
        [](context& ctx) {
          ctx.erase();
          ctx.reminders().once("last", Ring{"secret"}, 1s);
        },
        "secret");
    alarm.once("new", 1s);

    CHECK_FALSE(has_stored(alarm, "secret"));
    CHECK(alarm.keys() == texts{"new"});
    CHECK(alarm.state_after(1min) == "new");
    alarm.respawn();
    CHECK(alarm.state_after(1min) == "new");
  }
}

TEST_CASE("persistence/command_context: the handler of a reminder erases and stops the actor") {
  running_alarm alarm;
  alarm.actor.tell(Ring{"secret"});
  alarm.every("secret", 1h);
  alarm.on_ring = [](context& ctx, const std::string&) {
    ctx.erase();
    return behaviors::stopped;
  };

  alarm.system.advance(1h);

  alarm.system.expect_no_actors();
  CHECK_FALSE(has_stored(alarm, "secret"));
}

TEST_CASE("persistence/command_context: the next incarnation finishes an interrupted erasure") {
  running_alarm alarm({.on_failure = casty::directive::stop});
  alarm.journal->fail_snapshots = true;
  alarm.run([](context& ctx) { ctx.erase(); }, "secret");
  REQUIRE(has_stored(alarm, "secret"));

  alarm.journal->fail_snapshots = false;
  alarm.respawn();

  CHECK(alarm.has_logged("ends before its data is deleted"));
  CHECK_FALSE(has_stored(alarm, "secret"));
  CHECK(alarm.state_after(0s).empty());
}

TEST_CASE("persistence/command_context: after an erasure, an unreadable snapshot keeps events") {
  running_alarm alarm({.snapshots = {.events = 10, .keep = 1, .deletes_events = true}});
  alarm.run([](context& ctx) { ctx.erase(); }, "secret");
  alarm.run([](context& /*ctx*/) {}, "a");
  const casty::event_page page = alarm.events();
  alarm.stored->save_snapshot("alarm", {page.last, {casty::stored_type::of<std::string>(), {}}}, 1,
                              casty::ignored);

  alarm.respawn();
  for (int each = 0; each < 20; ++each) {
    alarm.actor.tell(Ring{"a"});
  }

  CHECK(alarm.state_after(1s) == std::string(21, 'a'));
  CHECK(alarm.events().first == page.first);
}

TEST_CASE("persistence/command_context: a schema lock takes a request as a stored message") {
  namespace wire = casty::wire;
  const std::string lock = wire::schema_lock<wire::sent<Charge>, wire::stored<Charge, Ring>>();

  const auto findings = wire::check_lock<wire::sent<Charge>, wire::stored<Charge, Ring>>(lock);

  CHECK(wire::schema_lock<wire::stored<Charge>>().find("Charge") != std::string::npos);
  CHECK(findings.size() == 2);
  for (const wire::lock_finding& each : findings) {
    CHECK(each.verdict == wire::compatibility::same);
  }
}

TEST_CASE("persistence/command_context: a repeating reminder without snapshots warns once") {
  const auto warnings_with = [](const casty::snapshot_policy& snapshots) {
    running_alarm alarm({.snapshots = snapshots});
    alarm.on_ring = [](context& /*ctx*/, const std::string& /*text*/) { return rang(""); };
    REQUIRE(alarm.every("tick", 1s) == casty::errc{});
    alarm.system.advance(10'000s);
    alarm.respawn();
    const bool has_warned = alarm.has_logged("a repeating reminder lengthens each recovery");
    alarm.log.clear();
    alarm.respawn();
    return static_cast<int>(has_warned) + static_cast<int>(!alarm.log.empty());
  };

  CHECK(warnings_with({}) == 1);
  CHECK(warnings_with({.events = 100}) == 0);
}

TEST_CASE("persistence/command_context: an erasure is logged with its origin") {
  std::string origins;
  alarm_hooks hooks;
  casty::testkit::test_system system(
      1, {.log = casty::log_level::info, .log_to = [&](const casty::log_line& line) {
            origins +=
                line.text == "an entity is erased" ? std::rbegin(line.fields)->value.text() : "";
          }});
  const auto alarm = system.spawn(alarm_in(casty::in_memory_journal(), hooks));

  (void)system.ask<Run>(alarm, [](context& ctx) {
    ctx.erase();
    return alarm_effect(behaviors::same);
  });
  system.run();

  CHECK(origins == "its handler");
}
