// Messages that a handler sends outside of its commit.
#include "persistence/entities/escaped_effects.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"
#include "runtime/services/log_sink.hpp"

namespace escaped_effects_test {

using doctest::Contains;
namespace behaviors = casty::behaviors;

enum class sent_in : std::uint8_t { after_commit, command_handler, event_handler };

struct Pay {
  sent_in place;
  casty::reply_to<int> reply_to;
};
struct Paid {
  sent_in place;
};
struct Receipt {};

namespace {

struct Shop {
  [[nodiscard]] casty::actor_ref<Pay> start() {
    const auto apply = [this](int& count, Paid e) {
      ++count;
      if (e.place == sent_in::event_handler) {
        mailer.tell(Receipt{});
      }
    };
    const auto pay = [this](casty::entity_context<Pay, Paid>& ctx, int count, const Pay& m) {
      ctx.persist(Paid{m.place});
      ctx.log().warning("paid");  // the hook of the log sends a message
      if (m.place == sent_in::command_handler) {
        mailer.tell(Receipt{});
      } else if (m.place == sent_in::after_commit) {
        ctx.after_commit([this] { mailer.tell(Receipt{}); });
      }
      return count + 1;
    };
    return system.spawn(
        behaviors::entity(0, casty::on_event<Paid>(apply), casty::on_command<Pay>(pay))
            .stored_in(journal, "17"));
  }
  void pay_twice(sent_in place) {
    const auto till = start();
    CHECK(system.ask<Pay>(till, place).get() == 1);
    CHECK(system.ask<Pay>(till, place).get() == 2);
    system.drain();
    CHECK(receipts == 2);
  }

  std::vector<std::string> warnings;
  int receipts = 0;
  casty::journal journal = casty::in_memory_journal();
  casty::testkit::test_system system{
      1, {.log = casty::log_level::warning, .log_to = [this](const casty::log_line& line) {
            if (line.text == "paid") {
              shipper.tell(Receipt{});
            } else {
              warnings.push_back(std::string(line.text) + casty::detail::text_of(line.fields));
            }
          }}};
  casty::actor_ref<Receipt> mailer =
      system.spawn(behaviors::receive<Receipt>([this](Receipt /*m*/) { ++receipts; }));
  casty::actor_ref<Receipt> shipper =
      system.spawn(behaviors::receive<Receipt>([](Receipt /*m*/) {}));
};

TEST_CASE_FIXTURE(Shop, "persistence/entities/escaped_effects: replies and actions are silent") {
  pay_twice(sent_in::after_commit);

  CHECK(warnings.empty());
}

TEST_CASE_FIXTURE(Shop, "persistence/entities/escaped_effects: a tell before the commit warns") {
  pay_twice(sent_in::command_handler);

  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0].c_str() == Contains("a command handler sends a message before its commit"));
  CHECK(warnings[0].c_str() == Contains("Receipt"));
}

TEST_CASE_FIXTURE(Shop, "persistence/entities/escaped_effects: a tell of an event handler warns") {
  pay_twice(sent_in::event_handler);

  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0].c_str() == Contains("each replay repeats that message"));
}

}  // namespace

}  // namespace escaped_effects_test
