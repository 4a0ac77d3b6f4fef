// The phases of a call. The test plays the entity and the service, and so chooses each order.
#include "persistence/entities/tracked_call.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "persistence/entities/call_runner.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/cell.hpp"
#include "runtime/system/own_actors.hpp"

namespace tracked_call_test {

namespace detail = casty::detail;
using namespace std::chrono_literals;
using casty::errc;

// For the runner, its attempts block until the test ends them, if `at_once` permits threads.
class held_performer final : public detail::performer {
 public:
  held_performer(const casty::call_options& chosen, std::vector<detail::attempt_callback>& attempts)
      : performer("Charge", chosen, chosen.at_once <= 1024), attempts_(&attempts) {}

  void attempt(detail::system_services* /*system*/, const detail::stored_message& /*call*/,
               const std::string& /*key*/, detail::attempt_callback ended) const override {
    attempts_->push_back(std::move(ended));
  }
  [[nodiscard]] detail::stored_message unanswered_of(const detail::stored_message& call,
                                                     const std::string& /*key*/) const override {
    return call;
  }
  [[nodiscard]] bool performs(std::string_view /*name*/) const noexcept override { return true; }

 private:
  std::vector<detail::attempt_callback>* attempts_;
};

struct runner_kit {
  explicit runner_kit(const casty::call_options& options = {})
      : system(1, {.log = casty::log_level::warning, .log_to = [this](const casty::log_line& line) {
                     log.emplace_back(line.text);
                   }}) {
    const auto send = [this](const std::string& /*id*/, detail::open_task&& report) {
      reports.push_back(std::move(report));
    };
    runner =
        detail::spawn_own(detail::services_of(system),
                          detail::call_runner({std::make_shared<held_performer>(options, attempts),
                                               meter, "", send}));
  }

  static std::string key_of(int call) {
    return std::string(detail::call_prefix) + std::to_string(call);
  }
  void offer(int call) {
    detail::offer_call(runner, {key_of(call), "a", {}, 0, detail::never_due});
    system.run();
  }
  void reach_limit(int call) {
    detail::call_offer last{key_of(call), "a", {}, 0, detail::never_due, 0};
    last.unanswered = detail::stored_message{"unanswered"};
    detail::offer_call(runner, std::move(last));
    system.run();
  }
  void notify(int call, detail::call_news news) {
    detail::notify_runner(runner, {key_of(call), news});
    system.run();
  }
  void reply(std::size_t attempt) {
    attempts.at(attempt)([] { return detail::stored_message{"answered"}; });
    system.run();
  }
  void confirm(detail::call_result receipt = {.has_existed = true}) {
    reports.at(reports.size() - 1).reply_to.tell(std::move(receipt));
    system.advance(2s);
  }
  void fail_report(errc failure) {
    reports.at(reports.size() - 1).fail(failure);
    system.advance(3s);
  }
  [[nodiscard]] std::string last_outcome() const {
    return reports.empty() ? ""
                           : std::get<detail::outcome_task>(reports.back().content).message.name;
  }
  [[nodiscard]] std::ptrdiff_t discarded_replies() const {
    return std::ranges::count_if(log, [](const auto& each) { return each.ends_with("discarded"); });
  }
  [[nodiscard]] bool delays_stop() {
    return !detail::services_of(system)->calls.wait_for_calls(system.now());
  }

  std::vector<std::string> log;
  std::vector<detail::attempt_callback> attempts;
  std::vector<detail::open_task> reports;
  std::shared_ptr<detail::call_meter> meter = std::make_shared<detail::call_meter>();
  casty::testkit::test_system system;
  detail::actor_handle runner;
};

TEST_CASE("persistence/entities/tracked_call: a reply is repeated, and wins over the limit") {
  runner_kit t;
  t.offer(1);
  t.reply(0);

  t.offer(1);
  t.fail_report(errc::no_reply);
  t.reach_limit(1);
  t.system.advance(10s);  // the second report is lost
  t.confirm({.has_existed = false});

  CHECK(t.reports.size() == 3);
  CHECK(t.last_outcome() == "answered");
  CHECK(t.attempts.size() == 1);
  CHECK(t.meter->open == 0);
  CHECK(t.log.empty());
}

TEST_CASE("persistence/entities/tracked_call: a reply replaces an unanswered that is not stored") {
  for (const bool is_stored : {false, true}) {
    runner_kit t;
    t.offer(1);
    t.reach_limit(1);
    t.reply(0);

    if (!is_stored) {
      t.fail_report(errc::unavailable);
    }
    t.confirm();

    CHECK(t.last_outcome() == (is_stored ? "unanswered" : "answered"));
    CHECK(t.meter->unanswered == (is_stored ? 1 : 0));
    CHECK(t.discarded_replies() == (is_stored ? 1 : 0));
  }
}

TEST_CASE("persistence/entities/tracked_call: the log has each reply that its entity misses") {
  runner_kit t;
  t.offer(1);

  SUBCASE("after the limit") {
    t.reach_limit(1);
    t.confirm();
    CHECK(!t.delays_stop());
    t.reply(0);
  }
  SUBCASE("after the outcome of another node") {
    t.reply(0);
    t.confirm({.has_existed = false});
  }
  SUBCASE("after a drop") {
    t.reply(0);
    t.notify(1, detail::call_news::is_closed);
    t.confirm({.has_existed = false});
  }
  SUBCASE("above the size of a frame") {
    t.reply(0);
    t.fail_report(errc::too_large);
  }

  CHECK(t.discarded_replies() == 1);
  CHECK(t.meter->open == 0);
}

TEST_CASE("persistence/entities/tracked_call: a claim delays attempts and unanswered for 3 s") {
  runner_kit t;
  t.notify(1, detail::call_news::runs_elsewhere);
  t.notify(2, detail::call_news::runs_elsewhere);
  t.offer(1);
  t.reach_limit(2);

  t.system.advance(2500ms);
  CHECK(t.attempts.size() + t.reports.size() == 0);
  t.system.advance(2s);

  CHECK(t.attempts.size() == 1);
  CHECK(t.last_outcome() == "unanswered");
}

TEST_CASE("persistence/entities/tracked_call: up to abandoned_max hung attempts free their slot") {
  for (const std::uint32_t limit : {0U, 2U}) {
    runner_kit t({.at_once = 1, .timeout = 200ms, .abandoned_max = limit});
    for (int call = 0; call < 5; ++call) {
      t.offer(call);
    }

    t.system.advance(190ms);
    CHECK(t.attempts.size() == 1);
    t.system.advance(250ms);
    CHECK(t.attempts.size() == 1 + limit);
    t.system.advance(1min);
    CHECK(t.attempts.size() == 1 + limit);
    CHECK(t.meter->hung == 1);
    CHECK(t.meter->abandoned == limit);
    CHECK(t.meter->failures == limit);

    t.attempts.front()([]() -> detail::stored_message { throw std::runtime_error("reset"); });
    t.system.advance(2s);
    CHECK(t.attempts.size() == 2 + limit);
  }
}

TEST_CASE("persistence/entities/tracked_call: the reply of an abandoned attempt counts once") {
  runner_kit t({.timeout = 1s, .abandoned_max = 1});
  t.offer(1);
  t.system.advance(2s);
  t.offer(1);

  t.reply(0);
  t.confirm();

  CHECK(t.attempts.size() == 1);
  CHECK(t.reports.size() == 1);
  CHECK(t.last_outcome() == "answered");
  CHECK(t.discarded_replies() == 0);
}

TEST_CASE("persistence/entities/tracked_call: abandoned_max is at most 1,024") {
  CHECK_NOTHROW(runner_kit({.abandoned_max = 1024}));
  CHECK_THROWS_WITH(runner_kit({.abandoned_max = 1025}), doctest::Contains("abandoned_max"));
}

TEST_CASE("persistence/entities/tracked_call: no call delays a stop for ever") {
  runner_kit t;
  t.offer(1);
  CHECK(t.delays_stop());

  SUBCASE("a hung attempt") { t.system.advance(6min); }
  SUBCASE("a reply that is never confirmed") {
    t.reply(0);
    CHECK(t.delays_stop());
    t.system.advance(6min);
  }
  SUBCASE("a refused reply") {
    t.reply(0);
    t.confirm({errc::persist_failed});
  }

  REQUIRE(!t.delays_stop());
  CHECK(t.system.terminate(casty::duration::max()));
}

TEST_CASE("persistence/entities/tracked_call: a lane limits the queued calls, but no attempts") {
  for (const std::uint32_t at_once : {1U, 100'000U}) {
    runner_kit t({.at_once = at_once});

    for (int call = 0; call < 10'100; ++call) {
      t.offer(call);
    }
    t.system.advance(1500ms);

    CHECK(t.attempts.size() == std::min(at_once, 10'100U));
    CHECK(t.meter->queued == (at_once == 1 ? 10'000 : 0));
    CHECK(t.meter->open == 10'100);
  }
}

TEST_CASE("persistence/entities/tracked_call: the runner keeps its label after an attempt") {
  runner_kit t({.at_once = 100'000});

  t.offer(1);

  CHECK(detail::services_of(t.system)->names.label_of(detail::number_of(t.runner.actor)) ==
        "calls of Charge");
}

}  // namespace tracked_call_test
