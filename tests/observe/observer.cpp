#include "casty/observe/observer.hpp"

#include <optional>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "casty/runtime/metrics.hpp"
#include "casty/testkit/test_system.hpp"
#include "observe/station.hpp"
#include "support/folder.hpp"
#include "support/observed_account.hpp"

namespace {

std::string refusal_of(casty::actor_system& system, const casty::observer_options& options) {
  try {
    const casty::observer made(system, options);
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

bool has(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

TEST_CASE("observe/observer: HTTP is off without a port, and observers share the configured one") {
  casty::actor_system plain({.name = "plain", .workers = 1});
  casty::actor_system configured(
      {.name = "configured", .workers = 1, .config = casty::parse_config("observe.port = 0")});

  const casty::observer first(configured);

  CHECK(casty::observer(plain).port() == 0);
  CHECK(first.port() != 0);
  CHECK(casty::observer(configured).port() == first.port());
  CHECK(casty::observer(configured, {.port = 0}).port() != first.port());
  CHECK(has(refusal_of(plain, {.port = first.port()}), "cannot listen at port"));
}

TEST_CASE("observe/observer: options that would expose the system are refused") {
  const support::folder files;
  casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  const auto with_token = [&](const std::string& text) {
    files.put(files.file("token"), text);
    return refusal_of(system, {.port = 0, .token_file = files.file("token")});
  };

  CHECK(has(refusal_of(system, {.port = 0, .host = "0.0.0.0"}), "set token_file"));
  CHECK(has(refusal_of(system, {.port = 0, .host = "node-1"}), "not an IP address"));
  CHECK(has(refusal_of(system, {.port = 0, .token_file = files.file("none")}), "cannot be read"));
  CHECK(has(refusal_of(system, {.port = 0, .token_file = files.file("")}), "cannot be read"));
  for (const std::string& each : {std::string(15, 'x') + "\n\n", std::string(2000, 'x'),
                                  std::string("two words, each long enough")}) {
    CHECK(has(with_token(each), "one word of 16"));
  }
  CHECK(has(with_token(""), "is empty"));
  CHECK(with_token(std::string(1024, 'x') + "\n").empty());
  CHECK(with_token("\xEF\xBB\xBF" + std::string(16, 'x') + "\r\n").empty());
  casty::testkit::test_system without_threads;
  CHECK(has(refusal_of(without_threads, {}), "needs a system with threads"));
}

TEST_CASE("observe/observer: readiness follows the program, and ends with its system") {
  casty::actor_system system({.workers = 1});
  casty::observer lasting(system);
  const auto reason = [&] {
    const auto found = casty::observe::station::of_system(system)->views().check_ready();
    return found ? found->kind : "";
  };

  CHECK(reason() == "starting");
  lasting.set_ready();
  CHECK(reason().empty());
  {
    casty::observer passing(system);
    passing.add_condition("cache", []() -> bool { throw std::runtime_error("cold"); });
    CHECK(reason() == "cache");
    passing.set_ready(false);
    CHECK(reason() == "not_ready");
  }
  CHECK(reason().empty());
  system.terminate();
  CHECK(reason() == "terminating");
}

TEST_CASE("observe/observer: an added journal has its own metrics") {
  const support::folder files;
  const casty::journal journal = casty::sqlite_journal(files.file("journal"));
  casty::actor_system system({.workers = 1});
  casty::observer observer(system);

  observer.add(journal, "bank");
  const auto account = system.spawn(observed::account("a", journal));
  CHECK(system.ask<observed::Deposit>(account, 5).get() == 5);
  system.drain();

  const casty::metrics_snapshot found = casty::metrics_of(system);
  CHECK(found.value_of("casty_journal_events_total", {{"journal", "bank"}}) == 1);
  CHECK(found.value_of("casty_journal_commits_total", {{"journal", "bank"}}) >= 1);
  CHECK(observer.responds(journal, casty::duration::seconds(60)));
  CHECK_THROWS_AS(observer.add(journal, "bank"), casty::error);
  CHECK_THROWS_AS(observer.add(journal, ""), casty::error);
}

}  // namespace
