// An operator lists, retries and drops stored messages.
#include "persistence/messages/work_orders.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "support/backlog_scenarios.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::backlogs;
using simulation::cluster;

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// The name of the first item of this kind.
std::string item_in(const std::string& page, const std::string& kind) {
  const std::size_t from = page.find(kind + ':');
  REQUIRE_MESSAGE(from != std::string::npos, page);
  return page.substr(from, page.find('"', from) - from);
}

TEST_CASE("persistence/messages/work_orders: a failing or held message is retried, or dropped") {
  for (const bug kind : {bug::throws, bug::kills}) {
    for (const bool is_delivery : {false, true}) {
      for (const bool drops : {false, true}) {
        CAPTURE(kind);
        CAPTURE(is_delivery);
        CAPTURE(drops);
        service s;
        s.caller = std::nullopt;
        (void)s.run(1, [&](cluster& c) {
          s.store(
              is_delivery ? "sender" : "bad",
              {{.work_ms = 100, .persists = true, .has = kind}, 1, is_delivery ? "bad" : "", 500});
          s.supervise(400s);
          const bool is_held = kind == bug::kills;
          const std::string holder = is_delivery && !is_held ? "sender" : "bad";
          const std::string page = s.order(holder, "list");
          const std::string item = item_in(page, !is_delivery ? "reminder"
                                                 : is_held    ? "incoming"
                                                              : "delivery");
          CHECK(has(page, R"("state":"held")") == is_held);
          CHECK(has(s.findings(), "poison_message"));

          s.has_bugs = false;
          CHECK(has(s.order(holder, drops ? "drop" : "retry", item), item));
          if (is_delivery && is_held) {  // its sender pauses, too
            (void)s.order("sender", "retry", item_in(s.order("sender", "list"), "delivery"));
          }
          c.run_for(5s);

          CHECK(s.read("bad").size() == (drops ? 0U : 1U));
          CHECK(has(s.order("bad", "list"), R"("entities":[])"));
          CHECK(has(s.order("sender", "list"), R"("entities":[])"));
          CHECK(s.log.count(drops ? "an operator has dropped" : "an operator has retried") >= 1);
          CHECK(s.metric("casty_poison_messages") == 0);
          CHECK(s.metric("casty_entities_scheduled") == 0);
        });
      }
    }
  }
}

TEST_CASE("persistence/messages/work_orders: an unknown item changes nothing") {
  service s;
  (void)s.run(1, [&](cluster& /*c*/) {
    s.store("0", {.count = 3, .delay_ms = 600'000});
    const std::string before = s.order("0", "list");

    CHECK(has(s.order("0", "drop", "reminder:9"), "no such item"));
    CHECK(s.order("0", "list") == before);
    CHECK(has(before, "reminder:3"));
  });
}

}  // namespace
