// Messages that an operator sends in JSON.
#include "persistence/messages/data_orders.hpp"

#include <chrono>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "cluster/services/entity_orders.hpp"
#include "support/till_kit.hpp"

namespace data_orders_test {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::detail::send_report;
using casty::simulation::cluster;
using doctest::Contains;

send_report send(cluster& c, unsigned node, const std::string& message, const std::string& json,
                 bool may_create = false) {
  send_report ended;
  casty::cluster::start_message_order(c[node].system(),
                                      {"tills", "a", message, json, may_create,
                                       [&ended](const send_report& report) { ended = report; }});
  c.eventually("a report", [&] { return !ended.outcome.empty(); }, 30s);
  return ended;
}

std::string booking(const std::string& with_flaw) {
  return R"({"order": {"id": 7, "cents": 10, "calls": true, "digs": false, "limit_ms": 0,)"
         R"("reminds": true, "tells": "b", "erases": false, "padding": "private", "has": ")" +
         with_flaw + R"("}})";
}

Books books_of(cluster& c, const std::string& id = "a") {
  return c[0].system().ask<Read>(tills[id]).get();
}

TEST_CASE("persistence/messages/data_orders: a message from any node commits like a command") {
  for (const std::string storage : {"sqlite:events", "postgresql://simulated"}) {
    till_cluster t;
    t.options.node.storage = storage;
    t.hosted.passivate_after = 1s;
    t.run([&](cluster& c) {
      for (unsigned node = 0; node < 3; ++node) {
        const send_report report = send(c, node, "Book", booking("none"), node == 0);
        c.run_for(10s);

        CHECK(report.outcome == "done");
        CHECK(report.json == std::to_string(10 * (node + 1)));
        CHECK(report.sequence != 0);
        CHECK(t.log.has_in_field("Book\n" + casty::simulation::address_of(node) + "\ndone"));
      }
      CHECK(books_of(c).count(entry_kind::ticked, 7) == 3);
      CHECK(books_of(c).count(entry_kind::answered, 7) == 3);
      CHECK(books_of(c, "b").count(entry_kind::ticked, 7) == 3);
      CHECK(t.world.actions[7] == 3);
      CHECK(!t.log.has_in_field("private"));
    });
  }
}

TEST_CASE(
    "persistence/messages/data_orders: a tell and a done have no JSON; a read stores nothing") {
  till_cluster().run([](cluster& c) {
    const send_report told = send(c, 0, "support::tills::Tick", R"({"id": "5"})", true);
    const send_report tagged = send(c, 1, "Tag", R"({"tags": ["x"]})");
    const send_report summed = send(c, 2, "Sum", R"({"factor": 3})");

    CHECK(told.outcome + told.json == "done");
    CHECK(told.sequence == 1);
    CHECK(tagged.outcome + tagged.json == "done");
    CHECK(summed.json == "3");
    CHECK(summed.sequence == 0);
  });
}

TEST_CASE("persistence/messages/data_orders: a mistake is named, and changes nothing") {
  till_cluster t;
  t.run([&](cluster& c) {
    const auto outcome = [&c](const std::string& message, const std::string& json) {
      const send_report report = send(c, 0, message, json);
      return doctest::String((report.outcome + ' ' + report.json + report.reason).c_str());
    };
    CHECK(outcome("Tick", R"({"id": 1})") == Contains("add --create"));
    (void)send(c, 0, "Tick", R"({"id": 1})", true);

    CHECK(outcome("Tock", "{}") ==
          "refused the type has no message 'Tock'; expected one of: Book, Tick, Read, Sum, Tag");
    CHECK(outcome("casty.answered.support::tills::Work", "{}") == Contains("only casty itself"));
    CHECK(outcome("Work", "{}") == Contains("has no message"));
    CHECK(outcome("Tick", "{}") == Contains(R"("/id": the field is missing)"));
    CHECK(outcome("Tick", "{") == Contains("refused the JSON is wrong"));
    CHECK(outcome("Book", booking("odd")) == Contains(R"("/order/has": the name is unknown)"));
    CHECK(outcome("Book", booking("rejects")) == R"(rejected "refused")");
    CHECK(outcome("Book", booking("throws")) == Contains("failed a bug in a"));
    CHECK(outcome("Book", booking("event_throws")) == Contains("a bug in the event handler"));
    c.run_for(10s);
    CHECK(books_of(c).entries.size() == 1);
    CHECK(books_of(c, "b").entries.empty());
    CHECK(t.log.count() == t.log.count("an operator has sent a message"));

    (void)c[0].system().erase(tills["a"]).get();
    CHECK(outcome("Tick", R"({"id": 1})") == Contains("add --create"));
  });
}

TEST_CASE("persistence/messages/data_orders: a failed commit is unknown, and is not repeated") {
  till_cluster t;
  t.options.node.storage = "postgresql://simulated";
  t.run([&](cluster& c) {
    (void)send(c, 0, "Tick", R"({"id": 1})", true);
    c.set_database(casty::simulation::database_state::down);

    const send_report report = send(c, 0, "Book", booking("none"));
    c.heal();
    c.run_for(60s);

    CHECK(report.outcome == "unknown");
    CHECK(report.json.empty());
    CHECK(t.world.runs[7] == 1);
  });
}

TEST_CASE("persistence/messages/data_orders: a type of behaviors::sharded refuses JSON") {
  till_cluster t;
  t.program = [](casty::simulation::node& node) {
    (void)node.system().spawn(
        older_tills("tills/", {.num_shards = 3, .journal = node.shared_journal("bank")}), "tills");
  };
  t.run([](cluster& c) {
    const send_report report = send(c, 0, "Tick", R"({"id": 1})", true);

    CHECK(report.outcome == "refused");
    CHECK(report.reason.starts_with("only a hosted type"));
  });
}

}  // namespace data_orders_test
