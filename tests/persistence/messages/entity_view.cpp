// The state, the events and the work of an entity, for operators and for the test kit.
#include "persistence/messages/entity_view.hpp"

#include <chrono>
#include <stdexcept>
#include <string>
#include <variant>

#include <doctest/doctest.h>

#include "support/admin_request.hpp"
#include "support/till_kit.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST_CASE("persistence/messages/entity_view: the kit gives the state and all events") {
  till_kit t;
  t.host();
  for (int id = 1; id <= 150; ++id) {
    (void)t.book({.id = id, .cents = 1, .padding = std::string(10'000, 'x')});
  }
  t.restart();

  CHECK(t.kit.state<Books>(tills["a"]).cents == 150);
  CHECK(t.kit.state<Books>(tills["b"]).cents == 0);
  CHECK(t.kit.events<Entry>(tills["a"]).size() == 150);
  CHECK(std::get<Entry>(t.kit.events<casty::protocol<Tick, Entry>>(tills["a"]).back()).id == 150);
  CHECK_THROWS_WITH((void)t.kit.state<Entry>(tills["a"]), doctest::Contains("schema_mismatch"));
  CHECK(t.kit.system().erase(tills["a"]).get());
  CHECK(t.kit.events<Entry>(tills["a"]).empty());
}

TEST_CASE(
    "persistence/messages/entity_view: an operator sees names and reasons, and stores nothing") {
  for (const std::string storage : {"sqlite:events", "memory", "postgresql://simulated"}) {
    CAPTURE(storage);
    till_cluster t;
    t.options.node.storage = storage;
    t.hosted.passivate_after = 1s;
    t.world.work = [](const auto&... /*all*/) { throw std::runtime_error("no route to the bank"); };
    t.run([&](cluster& c) {
      for (int id = 1; id <= 30; ++id) {
        (void)c[0].system().ask<Book>(tills["a"], Order{.id = id, .cents = 1}).get();
      }
      (void)c[0].system().ask<Book>(tills["b"], Order{.id = 77, .calls = true}).get();
      c.run_for(10s);

      const std::string shown = support::work_order(c, "tills", "a", "show", "");
      CHECK(has(shown, R"("fields":{"cents":30,"entries":[{"is":"booked","id":1,)"));
      CHECK(has(shown, R"("fields":{"is":"booked","id":11,)"));
      CHECK(has(shown, R"("time":"2026-01-01T00:0)"));
      CHECK(!has(shown, R"("fields":{"is":"booked","id":10,)"));
      c.run_for(10s);
      CHECK(support::work_order(c, "tills", "a", "show", "")
                .ends_with(shown.substr(shown.find(R"("records")"))));
      const std::string stuck = support::work_order(c, "tills", "b", "show", "");
      CHECK(has(stuck, R"("reason":"no route to the bank")"));
      CHECK(has(stuck, R"("fields":{"id":77})"));
      CHECK(has(support::work_order(c, "tills", "c", "show", ""), R"("records":0)"));
    });
  }
}

TEST_CASE("persistence/messages/entity_view: a large state does not hide the events") {
  till_cluster t;
  t.run([&](cluster& c) {
    for (int id = 1; id <= 30; ++id) {
      (void)c[0]
          .system()
          .ask<Book>(tills["a"], Order{.id = id, .padding = std::string(30'000, 'x')})
          .get();
    }

    const std::string shown = support::work_order(c, "tills", "a", "show", "");

    CHECK(has(shown, R"("state":{"type":"support::tills::Books","left_out_bytes":)"));
    CHECK(has(shown, R"("fields":{"is":"booked","id":30,)"));
  });
}

TEST_CASE("persistence/messages/entity_view: an operator learns why an entity cannot start") {
  till_cluster t;
  t.hosted.passivate_after = 1s;
  t.run([&](cluster& c) {
    (void)c[0].system().ask<Book>(tills["a"], Order{.cents = 1}).get();
    c.run_for(10s);
    t.world.has_broken_events = true;

    const std::string shown = support::work_order(c, "tills", "a", "show", "");

    CAPTURE(shown);
    CHECK(has(shown, "cannot start; its last failure was at event 1, support::tills::Entry: "));
  });
}

}  // namespace
