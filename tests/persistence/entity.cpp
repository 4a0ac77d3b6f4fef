// The short form of entities: replies, rejections, failures and snapshots.
#include "casty/persistence/entity.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "support/till_kit.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

constexpr auto all_work = [](flaw has) {
  return Order{.id = 1, .cents = 5, .has = has, .calls = true, .reminds = true, .tells = "b"};
};

TEST_CASE("persistence/entity: a verdict has the schema and the bytes of a variant") {
  using casty::detail::store_message;
  using Plain = std::variant<std::monostate, int>;
  using Short = casty::verdict<casty::done, int>;

  for (const auto& [left, right] :
       {std::pair(store_message(Short()), store_message(Plain())),
        std::pair(store_message(Short(casty::rejected(7))), store_message(Plain(7)))}) {
    CHECK(left.name == right.name);
    CHECK(left.description == right.description);
    CHECK(left.bytes == right.bytes);
  }
  CHECK_THROWS_WITH(Short(casty::rejected(7)).value(), doctest::Contains("is a rejection"));
  CHECK_THROWS_WITH((void)Short().reason(), doctest::Contains("is no rejection"));
}

TEST_CASE("persistence/entity: all work of the context takes effect with the reply") {
  till_kit t;
  t.host();

  CHECK(t.book(all_work(flaw::none)).value().value() == 5);
  t.kit.advance(2s);

  CHECK(t.read().count(entry_kind::answered, 1) == 1);
  CHECK(t.read().count(entry_kind::ticked, 1) == 1);
  CHECK(t.read("b").count(entry_kind::ticked, 1) == 1);
  CHECK(t.world.actions[1] == 1);
}

TEST_CASE("persistence/entity: a rejection and an exception leave no trace") {
  for (const flaw has : {flaw::rejects, flaw::throws, flaw::event_throws}) {
    CAPTURE(static_cast<int>(has));
    till_kit t;
    int attempts = 0;
    t.world.work = [&](const auto&... /*all*/) { ++attempts; };
    t.host();

    const casty::result<Verdict> reply = t.book(all_work(has));
    t.kit.advance(1min);

    CHECK((has == flaw::rejects ? reply.value().reason() == "refused"
                                : fails_with(reply, errc::handler_failed, "a bug in")));
    CHECK(t.world.runs[1] == 1);
    CHECK(t.records().empty());
    CHECK(t.read().cents == 0);
    CHECK(t.read("b").entries.empty());
    CHECK(attempts + t.world.actions[1] == 0);
    CHECK(t.metric("casty_commands_failed_total") == (has == flaw::rejects ? 0 : 1));
    CHECK(t.metric("casty_actor_restarts_total") == 0);
  }
}

TEST_CASE("persistence/entity: a rejection does not erase") {
  till_kit t;
  t.host();
  (void)t.book({.cents = 5});

  CHECK(t.book({.has = flaw::rejects, .erases = true}).value().is_rejected());
  CHECK(t.read().cents == 5);
  CHECK(t.book({.erases = true}).has_value());
  CHECK(t.read().cents == 0);
}

TEST_CASE("persistence/entity: commands that fail in a batch take no other one along") {
  till_cluster t;
  t.run([&](cluster& c) {
    std::vector<casty::future<Verdict>> replies;
    for (int id = 0; id < 200; ++id) {
      const Order order{.id = id, .cents = 1, .has = static_cast<flaw>(id % 8 < 4 ? id % 4 : 0)};
      replies.push_back(c[3].system().ask<Book>(tills["a"], order));
    }

    std::int64_t cents = 0;
    for (int id = 0; id < 200; ++id) {
      const casty::result<Verdict> reply = replies[id].wait();
      CHECK((id % 8 == 1                  ? reply.value().is_rejected()
             : id % 8 == 2 || id % 8 == 3 ? fails_with(reply, errc::handler_failed, "a bug in")
                                          : reply.value().value() == ++cents));
    }
    CHECK(c[0].system().ask<Read>(tills["a"]).get().cents == cents);
    CHECK(t.log.has_in_field("tills/a"));
    CHECK(t.log.count("a command has failed") <= 3);
  });
}

TEST_CASE("persistence/entity: it stores the bytes of event_sourced") {
  const auto history = [](bool is_short) {
    till_kit t;
    is_short ? t.host({.name_prefix = "till/"})
             : (void)t.kit.spawn(older_tills("till/", {.journal = t.kit.journal()}), tills);
    for (const std::int64_t cents : {5, -9, -2}) {
      (void)t.book({.id = cents, .cents = cents, .reminds = true}).value();
      t.kit.advance(10s);
    }
    std::vector<std::string> texts;
    for (const casty::stored_value& each : t.records("till/a")) {
      const auto stored = casty::detail::stored_message_of(each.type.label(), each.bytes);
      texts.push_back(stored.description + stored.bytes);
    }
    return texts;
  };

  CHECK(history(true).size() >= 8);
  CHECK(history(true) == history(false));
}

TEST_CASE("persistence/entity: stored_in needs no cluster, and has reminders and calls") {
  outside world;
  const casty::journal journal = casty::in_memory_journal();
  for (const std::int64_t id : {1, 2}) {
    casty::testkit::test_system system;
    const auto alone = system.spawn(till(world).stored_in(journal, "a"));

    const Order order{.id = id, .cents = 5, .calls = true, .digs = true, .reminds = true};
    CHECK(system.ask<Book>(alone, order).get().value() == 5 * id);
    CHECK(fails_with(system.ask<Book>(alone, Order{.tells = "b"}).wait(), errc::handler_failed,
                     "only a sharded entity"));
    system.advance(2s);

    CHECK(std::ssize(system.ask<Read>(alone).get().entries) == 4 * id);
  }
}

// Returns the events that the next start replays.
std::int64_t replayed_after(till_kit& t, int orders, const Order& order = {.cents = 1}) {
  for (int left = orders; left > 0; --left) {
    (void)t.book(order).value();
  }
  t.restart();
  t.world.applied_events = 0;
  (void)t.read();
  return t.world.applied_events;
}

TEST_CASE("persistence/entity: default snapshots shorten a replay, and delete no event") {
  till_kit t;
  t.world.keeps_entries = false;
  t.host();

  CHECK(replayed_after(t, 1000) < 100);
  CHECK(t.read().cents == 1000);
  CHECK(t.records().size() >= 2000);
}

TEST_CASE("persistence/entity: a default snapshot waits for as many bytes as the last one has") {
  till_kit t;
  t.host();
  (void)t.book({.padding = std::string(100'000, 'x')});

  CHECK(replayed_after(t, 400) > 300);
  CHECK(replayed_after(t, 800) < 800);
}

TEST_CASE("persistence/entity: the first write after a long replay saves a default snapshot") {
  for (const int commands : {15, 16}) {  // each has two records
    till_kit t;
    t.world.keeps_entries = false;
    t.host();
    for (int left = commands; left > 0; --left) {
      (void)t.book({.cents = 1});
    }
    t.restart();
    const std::size_t records = t.records().size();
    (void)t.read();
    CHECK(t.records().size() == records);

    (void)t.book({.cents = 1});

    CHECK(replayed_after(t, 0) == (commands == 15 ? 16 : 0));
    CHECK(t.read().cents == commands + 1);
  }
}

TEST_CASE("persistence/entity: another version ignores snapshots, also those of a policy") {
  for (const bool is_explicit : {false, true}) {
    till_cluster t;
    t.world.keeps_entries = false;
    t.options.node.storage = "postgresql://simulated";
    if (is_explicit) {
      t.hosted.snapshots = {.events = 1};
    }
    t.run([&](cluster& c) {
      for (int left = 60; left > 0; --left) {
        (void)c[3].system().ask<Book>(tills["a"], Order{.cents = 1}).get();
      }
      t.world.event_factor = 2;
      for (unsigned each = 0; each < 3; ++each) {
        c[each].stop();
        c[each].set_version("repaired");
        c[each].start();
        c.run_for(10s);
      }

      CHECK(c[0].system().ask<Read>(tills["a"]).get().cents == 120);
    });
  }
}

TEST_CASE("persistence/entity: a type whose events are deleted can switch, and switch back") {
  till_kit t;
  const auto start_older = [&] {
    t.kit.restart();
    (void)t.kit.spawn(older_tills("tills/", {.journal = t.kit.journal()},
                                  {.events = 10, .keep = 1, .deletes_events = true}),
                      tills);
  };
  start_older();
  (void)replayed_after(t, 50);
  REQUIRE(t.records().size() < 20);

  CHECK(replayed_after(t, 600) < 600);
  start_older();

  CHECK(t.read().cents == 650);
}

TEST_CASE("persistence/entity: event_sourced replays the events behind a default snapshot") {
  till_kit t;
  t.world.event_factor = 2;
  t.host();
  (void)replayed_after(t, 100);

  t.kit.restart();
  (void)t.kit.spawn(older_tills("tills/", {.journal = t.kit.journal()}), tills);

  CHECK(t.read().cents == 100);
}

}  // namespace
